//! Manages workers. A worker is a judge process that executes one single-process run after another.
//!
//! A worker has the same sandbox as the process of a single run, and is watched in the same way
//! during each run. It reads one request per line from its standard input. If it can restore itself
//! after a run, it writes [`READY`] after the run's record. Otherwise it exits like the process of
//! a single run, and the next run starts a new worker. No run is ever repeated.
//!
//! Unsound or malicious code could affect later runs in the same worker. Workers are therefore only
//! for the user's own code.

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use confine::{Job, children};
use protocol::Request;
use rustix::process::{Signal, kill_process_group};

use crate::process::Process;
use crate::rules::{self, RunPaths};
use crate::usage::UsageMeter;
use crate::watch::{ProcessOutput, StopReason, watch};
use crate::{Allowance, CancelToken, Program, RunResult, parent_thread};

/// The command-line argument that starts a judge as a worker. The next argument, if any, is the
/// configuration of the worker's sandbox.
pub const ARGUMENT: &str = "--worker";

/// The end of a worker's output for a run if the worker waits for another request. It consists of
/// the end of the record's line, and an empty line.
pub const READY: &[u8] = b"\n\n";

/// A worker is replaced after this much CPU time. The kernel limits the CPU time of the whole
/// process, so the worker's limit is a run's limit plus this time.
const MAX_CPU_TIME: Duration = Duration::from_secs(10);

/// A pool of the idle workers of one program. The workers are stopped when the last clone of the
/// pool is dropped.
#[derive(Clone, Debug, Default)]
pub struct Workers(Arc<Mutex<Vec<Worker>>>);

/// The properties that a worker must have to execute a given run.
#[derive(Debug, PartialEq)]
struct WorkerKey {
    program: PathBuf,
    memory_bytes: Option<u64>,
    cpu: Option<Duration>,
}

#[derive(Debug)]
struct Worker {
    key: WorkerKey,
    process: Process,
    /// The CPU time of the runs that the worker has finished.
    cpu_time: Duration,
    /// The sandbox job, which reserves the worker's user ID until the process has exited.
    job: Option<Job>,
}

impl Workers {
    /// Returns the number of idle workers.
    pub fn idle(&self) -> usize {
        self.lock().len()
    }

    /// Executes `request` in an idle worker of `program`, or in a new worker. `decide` converts the
    /// output to the run's result.
    pub(crate) fn run(
        &self,
        program: &Program,
        request: &Request,
        allowance: &Allowance,
        cancel: &CancelToken,
        decide: impl FnOnce(ProcessOutput) -> RunResult,
    ) -> io::Result<RunResult> {
        let key = WorkerKey {
            program: program.path.clone(),
            memory_bytes: allowance.memory_bytes,
            cpu: allowance.cpu,
        };
        let idle_worker = self.lock().extract_if(.., |worker| worker.key == key).next();
        let mut worker = match idle_worker.filter(|worker| !worker.process.has_exited()) {
            Some(worker) => worker,
            None => Worker::start(key, program, request, allowance)?,
        };
        worker.process.send_request(&request.to_line()?);
        let meter = UsageMeter::new(worker.process.pid(), allowance, None);
        let mut finished = watch(&worker.process, allowance, &meter, None, cancel)?;
        finished.cpu_time = finished.cpu_time.saturating_sub(worker.cpu_time);
        // A cancellation may have killed the worker after it wrote its record.
        let is_ready = finished.stop_reason == StopReason::Ready && !cancel.is_cancelled();
        if let Some(job) = worker.job.as_ref().filter(|_| !is_ready)
            && let Some(message) = finished.log.launcher_error(job)
        {
            return Err(io::Error::other(message));
        }
        let result = decide(finished);
        worker.cpu_time += result.used.cpu;
        // Without a valid record, the run has tampered with the worker's pipes.
        if is_ready && result.record.is_some() && worker.cpu_time < MAX_CPU_TIME {
            self.lock().push(worker);
        }
        Ok(result)
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Worker>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Worker {
    fn start(
        key: WorkerKey,
        program: &Program,
        request: &Request,
        allowance: &Allowance,
    ) -> io::Result<Self> {
        let cpu = allowance.cpu.map(|cpu| cpu.saturating_add(MAX_CPU_TIME));
        let allowance = Allowance { cpu, ..allowance.clone() };
        let rules = rules::for_run(program, request.clock, &allowance, RunPaths::default());
        let job = program.sandbox.as_ref().map(confine::Sandbox::job).transpose()?;
        let (mut command, sandbox_config) = program.build_command(job.as_ref(), &rules);
        command.arg(ARGUMENT).args(sandbox_config);
        let mut process = parent_thread::call(move || Process::spawn(command))??;
        process.is_worker = true;
        process.apply_limits(cpu);
        Ok(Self { key, process, cpu_time: Duration::ZERO, job })
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        if !self.process.is_reaped() {
            let _ = kill_process_group(self.process.pid(), Signal::KILL);
            let _ = self.process.wait();
        }
        children::end_orphans();
    }
}
