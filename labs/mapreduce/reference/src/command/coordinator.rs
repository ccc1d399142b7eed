//! Implements `mapreduce coordinator`, which runs a coordinator without starting any workers.

use mapreduce::Coordinator;

use super::cli::CoordinatorArgs;
use super::exit::Result;
use super::monitor;
use super::signals::Interrupt;

pub(crate) fn coordinator(args: CoordinatorArgs) -> Result {
    let interrupt = Interrupt::listen()?;
    let (job, options) = args.job.into_job(&args.place);
    let coordinator = Coordinator::with(job, options)?;
    monitor::wait_for_job(&coordinator, &interrupt, |_| Ok(()))
}
