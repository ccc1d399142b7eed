//! Replaces a failure that the machine may have caused, so that the submission is not blamed.
//!
//! The machine may have been busy, the run may have been suspended, or the disk may have been full.

use std::path::Path;
use std::time::Duration;

use protocol::lost_time::MIN_DISTURBANCE;
use protocol::{Cause, Failure, FailureKind};

use crate::stall::max_lost_time;
use crate::watch::{ProcessOutput, StopReason};
use crate::{Allowance, Ending, RunResult};

/// Makes `result` undetermined if the machine's load may have caused its failure. `has_command`
/// means that the servers are programs in another language.
pub(crate) fn adjust_for_load(
    result: &mut RunResult,
    finished: &ProcessOutput,
    allowance: &Allowance,
    has_command: bool,
) {
    let lost = finished.lost_time;
    let wall = Duration::from_secs_f64(result.wall_s);
    let is_disturbed = match result.record.as_ref().map(|record| record.cause) {
        Some(Some(Cause::Timing)) => lost >= MIN_DISTURBANCE,
        // If a server is a program in another language, the judge has a fixed wall-clock timeout
        // for each response. Heavy load can make that timeout expire.
        Some(Some(Cause::Limit)) if has_command => lost > max_lost_time(wall.saturating_sub(lost)),
        Some(_) => false,
        None => {
            finished.stop_reason == StopReason::TimedOut && lost > max_lost_time(allowance.wall)
        }
    };
    if let Ending::Failed(failure) = &mut result.ending
        && is_disturbed
        && !failure.kind.says_nothing()
    {
        *failure = undetermined_failure(failure, lost, wall);
        result.cause = Some(Cause::Machine);
    }
}

fn undetermined_failure(failure: &Failure, lost: Duration, wall: Duration) -> Failure {
    let message = "the machine was too busy to judge this run. Run the test again when the machine \
                   has less load, or run fewer tests at once with `--jobs`";
    let explanation = [
        format!(
            "the run waited {:.2} s of its {:.2} s for a CPU, because of other programs or a CPU \
             quota",
            lost.as_secs_f64(),
            wall.as_secs_f64()
        ),
        format!("that delay may have caused this failure: {}", failure.full_message()),
    ];
    Failure {
        step: failure.step.clone(),
        details: explanation.into_iter().chain(failure.details.iter().cloned()).collect(),
        ..Failure::new(FailureKind::Undetermined, message)
    }
    .bounded()
}

/// Replaces a failure with an internal error if the disk that contains `full_folder` was full,
/// because the submission is then not to blame. A failure for exceeding the run's own disk limit is
/// kept.
pub(crate) fn adjust_for_full_disk(ending: Ending, full_folder: Option<&Path>) -> Ending {
    match (&ending, full_folder) {
        (Ending::Failed(failure), Some(folder)) if failure.kind != FailureKind::Disk => {
            let message = format!(
                "the disk that contains `{}` is full. Free some space on that disk, and try again",
                folder.display()
            );
            Ending::Failed(Failure::new(FailureKind::Internal, message))
        }
        _ => ending,
    }
}

/// Adjusts the outcome of a real-clock run that was suspended for a while. The suspension may have
/// caused the run to fail, so a failure becomes an internal error. Failures that a delay cannot
/// cause, such as safety violations, are kept.
pub(crate) fn adjust_for_suspension(ending: Ending) -> Ending {
    use FailureKind::{DataRace, NotImplemented, Safety};

    match ending {
        Ending::Failed(failure) if !matches!(failure.kind, DataRace | NotImplemented | Safety) => {
            let message = "the run was suspended for a while, but the real clock kept running. \
                           This may have caused the failure. Run the test again";
            let details =
                vec![format!("the suspended run failed with: {}", failure.full_message())];
            Ending::Failed(Failure { details, ..Failure::new(FailureKind::Internal, message) })
        }
        _ => ending,
    }
}

/// A disk with fewer free bytes than this value is considered full.
const MIN_FREE_DISK_BYTES: u64 = 1 << 20;

pub(crate) fn is_disk_full(folder: &Path) -> bool {
    let stats = rustix::fs::statvfs(folder);
    stats.is_ok_and(|stats| stats.f_bavail.saturating_mul(stats.f_frsize) < MIN_FREE_DISK_BYTES)
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;
    use std::process::ExitStatus;

    use protocol::{Clock, Record, Request};

    use super::*;
    use crate::Log;

    /// Returns whether a failed run of 100 s with a wall-clock limit of 20 s is undetermined after
    /// it has lost `lost_ms`. A run without a record has timed out.
    fn is_undetermined(record: Option<Record>, lost_ms: u64, has_command: bool) -> bool {
        let finished = ProcessOutput {
            cpu_time: Duration::ZERO,
            stop_reason: if record.is_some() { StopReason::Exited } else { StopReason::TimedOut },
            status: ExitStatus::from_raw(0),
            output: Vec::new(),
            log: Log::default(),
            was_suspended: false,
            lost_time: Duration::from_millis(lost_ms),
            net_wall: Duration::ZERO,
        };
        let ending = Ending::Failed(Failure::check("no leader"));
        let mut result =
            RunResult { record, wall_s: 100.0, ..RunResult::without_process(Clock::Real, ending) };
        let allowance = Allowance::for_test(Clock::Real, 10.0);
        adjust_for_load(&mut result, &finished, &allowance, has_command);
        result.failure().unwrap().kind == FailureKind::Undetermined
    }

    #[test]
    fn machine_load_makes_only_timing_related_failures_inconclusive() {
        let record = |cause| Some(Record { cause, ..Record::passed(&Request::new("test", 1, "")) });
        assert!(is_undetermined(record(Some(Cause::Timing)), 300, false));
        assert!(!is_undetermined(record(Some(Cause::Timing)), 10, false));
        assert!(!is_undetermined(record(None), 99_000, false));
        assert!(is_undetermined(record(Some(Cause::Limit)), 90_000, true));
        assert!(!is_undetermined(record(Some(Cause::Limit)), 50_000, true));
        assert!(is_undetermined(None, 81_000, false));
        assert!(!is_undetermined(None, 79_000, false));
    }
}
