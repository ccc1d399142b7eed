//! Decides which temporary files and folders a run needs, and creates them.

use std::io;
use std::path::{Path, PathBuf};

use confine::Job;
use protocol::Request;

use crate::rules::RunPaths;
use crate::schedule_file::ScheduleFile;
use crate::scratch::ScratchFolder;
use crate::trace::TraceFile;
use crate::{Allowance, Program};

/// The temporary files and folders of one run, which are removed on drop.
pub(crate) struct RunFiles {
    /// The folder in which the other files and folders are created.
    pub(crate) temp: PathBuf,
    /// The run's own folder. A run has no folder if it is fully simulated.
    pub(crate) scratch: Option<ScratchFolder>,
    /// The file to which a sandboxed run writes its trace. An observer writes the trace itself.
    pub(crate) trace: Option<TraceFile>,
    pub(crate) schedule: Option<ScheduleFile>,
}

impl RunFiles {
    /// Creates the files for a run of `program` as the user of `job`.
    pub(crate) fn create(
        program: &Program,
        request: &Request,
        allowance: &Allowance,
        job: Option<&Job>,
    ) -> io::Result<Self> {
        let sandbox = program.sandbox.as_ref();
        let temp = sandbox.map_or_else(std::env::temp_dir, |sandbox| sandbox.temp().to_owned());
        let needs_scratch = !allowance.is_fully_simulated(request.clock);
        let scratch = needs_scratch.then(|| ScratchFolder::new(&temp, job)).transpose()?;
        let trace = match (job, &request.trace) {
            (Some(job), Some(destination)) if program.observer.is_none() => {
                Some(TraceFile::new(destination, &temp, job)?)
            }
            _ => None,
        };
        // Skip the schedule file for labs in Go, because their judge does not read it.
        let needs_schedule = needs_scratch && !program.has_go_judge();
        let schedule = needs_schedule.then(|| ScheduleFile::new(&temp)).transpose()?;
        Ok(Self { temp, scratch, trace, schedule })
    }

    pub(crate) fn scratch_path(&self) -> Option<&Path> {
        self.scratch.as_ref().map(ScratchFolder::path)
    }

    /// Returns the paths that the sandbox must make accessible to the run.
    pub(crate) fn paths(&self) -> RunPaths<'_> {
        RunPaths {
            scratch: self.scratch_path(),
            trace: self.trace.as_ref().map(TraceFile::path),
            schedule: self.schedule.as_ref().map(ScheduleFile::folder),
        }
    }
}
