//! Determines how many runs execute in parallel. This is the number given with `--jobs`, or as many
//! as the machine can handle ([`runner::shares`]). In both cases, a real-clock run that needs the
//! whole machine runs alone.

use runner::memory;
use runner::shares::{self, Load};

use crate::cli::values::Count;
use crate::exit::{Result, Stop};

/// Maximum number of parallel runs. Each run needs a thread and a few pipes in this process.
const MAX_JOBS: u64 = 256;

/// The limit on parallel runs. The machine's capacity is divided into shares, and each run takes
/// some of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Jobs {
    /// A fixed number of parallel runs, regardless of how much CPU each run needs.
    Fixed(usize),
    /// As many parallel runs as fit on this number of CPU cores.
    Cores(usize),
}

impl Jobs {
    /// Uses the `requested` number of jobs, or by default as many as the machine can handle. Fails
    /// if more than `MAX_JOBS` are requested.
    pub fn new(requested: Option<Count>) -> Result<Self> {
        match requested.map(Count::get) {
            Some(jobs) if jobs > MAX_JOBS => Err(Stop::usage(format!(
                "cannot execute {jobs} runs in parallel. Set `--jobs` (or `jobs` in `grader.toml`) \
                 to at most {MAX_JOBS}"
            ))),
            Some(jobs) => Ok(Self::Fixed(jobs as usize)),
            None => {
                let max_cores = memory::room_for_cores().min(crate::machine::room_for_jobs());
                Ok(Self::Cores(shares::cores().min(max_cores)))
            }
        }
    }

    /// Returns the machine's capacity in shares. Each parallel run takes some of these shares.
    pub fn total_shares(self) -> usize {
        match self {
            Self::Fixed(jobs) => jobs,
            Self::Cores(cores) => cores * shares::PER_CORE,
        }
    }

    /// Returns how many shares of the machine's capacity one run with the given `load` takes.
    pub(crate) fn shares_per_run(self, load: Load) -> usize {
        match (self, load) {
            (Self::Fixed(_), Load::Core | Load::Light | Load::Slight) => 1,
            _ => load.share(self.total_shares()),
        }
    }

    /// Returns the maximum number of parallel runs if each run has one of the given `loads`. The
    /// result is at least 1.
    pub(crate) fn max_parallel(self, loads: impl IntoIterator<Item = Load>) -> usize {
        let max =
            loads.into_iter().map(|load| self.total_shares() / self.shares_per_run(load)).max();
        max.unwrap_or(1).max(1)
    }

    /// Returns the number of runs that can execute in parallel on the simulated clock.
    pub fn max_parallel_simulated(self) -> usize {
        self.max_parallel([Load::Core])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn number_of_parallel_runs_depends_on_the_cpu_load_of_the_tests() {
        let jobs = Jobs::Cores(2);
        assert_eq!(jobs.max_parallel([Load::Core]), 2);
        assert_eq!(jobs.max_parallel([Load::Core, Load::Light]), 8);
        assert_eq!(jobs.max_parallel([Load::Slight]), 16);
        assert_eq!(jobs.max_parallel([Load::Alone]), 1);
    }

    #[test]
    fn fixed_job_count_applies_except_to_tests_that_must_run_alone() {
        let jobs = Jobs::Fixed(5);
        assert_eq!(jobs.max_parallel([Load::Core]), 5);
        assert_eq!(jobs.max_parallel([Load::Light]), 5);
        assert_eq!(jobs.max_parallel([Load::Alone]), 1);
    }
}
