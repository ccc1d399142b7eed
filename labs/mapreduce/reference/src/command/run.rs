//! Implements `mapreduce run`, which runs the coordinator in this process and spawns the workers as
//! subprocesses.

use std::num::NonZero;
use std::thread;

use mapreduce::Coordinator;

use super::cli::RunArgs;
use super::exit::Result;
use super::monitor;
use super::signals::Interrupt;
use super::workers::WorkerPool;

pub(crate) fn run(args: RunArgs) -> Result {
    let interrupt = Interrupt::listen()?;
    let workplace = args.place.workplace();
    let (job, options) = args.job.into_job(&args.place);
    let coordinator = Coordinator::with(job, options)?;
    let workers = args.workers.unwrap_or_else(core_count);
    let mut pool = WorkerPool::start(workers, args.app, &workplace)?;
    monitor::wait_for_job(&coordinator, &interrupt, |progress| pool.replace_dead_workers(progress))
}

/// Returns the number of CPU cores, which is the default number of workers.
fn core_count() -> u16 {
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    u16::try_from(cores).unwrap_or(u16::MAX)
}
