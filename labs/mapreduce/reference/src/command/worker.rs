//! Implements `mapreduce worker`, which runs one worker for a coordinator that is started
//! separately.

use mapreduce::Ended;

use super::cli::WorkerArgs;
use super::exit::{CommandError, Result};

pub(crate) fn worker(args: WorkerArgs) -> Result {
    let workplace = args.place.workplace();
    match mapreduce::work(args.app.app.application(), &workplace, &args.app.worker_options())? {
        Ended::JobOver | Ended::CoordinatorGone => Ok(()),
        Ended::NeverReached => {
            let socket = workplace.socket.display();
            Err(CommandError::failed(format!(
                "no coordinator is listening on the socket `{socket}`. Start `mapreduce \
                 coordinator` first, or pass the coordinator's socket with `--socket`"
            )))
        }
    }
}
