//! `mapreduce coordinator`.

use mapreduce::Coordinator;

use super::cli::CoordinatorArgs;
use super::exit::Result;
use super::lead;
use super::signals::Interrupt;

pub(crate) fn coordinator(args: CoordinatorArgs) -> Result {
    let interrupt = Interrupt::listen()?;
    let (job, options) = args.job.job(&args.place);
    let coordinator = Coordinator::with(job, options)?;
    lead::to_the_end(&coordinator, &interrupt, |_| Ok(()))
}
