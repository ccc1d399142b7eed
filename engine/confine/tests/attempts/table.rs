//! Lists the forbidden operations with the protections that must block each of them, and turns the
//! list into tests.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::sync::RwLock;

use confine::protection::Kind::{self, CleanStart, Files, Limits, Network, SystemCalls, UserId};
use confine::{Mode, Sandbox};
use libtest_mimic::Trial;

use crate::supervisor::HIDDEN_FILE_TEXT;

/// User ID of the ordinary user that root switches to. It must differ from the user IDs of sandbox
/// jobs.
const ORDINARY_UID: &str = "60705";

/// A separate user ID for the `many-threads` attempt, so that its threads do not count against the
/// limits of other attempts.
const MANY_THREADS_UID: &str = "60704";

/// An operation that a confined program tries, and the expected outcome.
#[derive(Clone, Copy)]
struct AttemptCase {
    name: &'static str,
    /// The protections that block the operation. Any one of them is sufficient.
    refused_by: &'static [Kind],
    /// Whether the operation must succeed without the sandbox. Some machines refuse certain
    /// operations even then.
    unconfined: UnconfinedOutcome,
}

#[derive(Clone, Copy, PartialEq)]
enum UnconfinedOutcome {
    Succeeds,
    MayFail,
}
use UnconfinedOutcome::{MayFail, Succeeds};

const fn case(
    name: &'static str,
    refused_by: &'static [Kind],
    unconfined: UnconfinedOutcome,
) -> AttemptCase {
    AttemptCase { name, refused_by, unconfined }
}

const ATTEMPT_CASES: [AttemptCase; 31] = [
    case("read", &[Files], Succeeds),
    case("list", &[Files], Succeeds),
    case("overwrite", &[Files], Succeeds),
    case("create", &[Files], Succeeds),
    case("remove", &[Files], Succeeds),
    case("rename", &[Files], Succeeds),
    case("change-mode", &[SystemCalls], Succeeds),
    // Even without the sandbox, only the owner of the executable can change its mode.
    case("change-own-mode", &[SystemCalls], MayFail),
    case("execute", &[Files, SystemCalls], Succeeds),
    case("read-parents-environment", &[Files], Succeeds),
    case("read-parents-files", &[Files], Succeeds),
    case("shared-memory", &[Files], Succeeds),
    case("connect", &[Network], Succeeds),
    case("bind", &[Network], Succeeds),
    case("udp", &[Network], Succeeds),
    case("abstract-socket", &[Network], Succeeds),
    case("path-socket", &[Network], Succeeds),
    case("signal-parent", &[SystemCalls], Succeeds),
    case("signal-everybody", &[SystemCalls], Succeeds),
    // Some systems allow a process to trace only its own descendants.
    case("trace-parent", &[SystemCalls], MayFail),
    case("limit-parent", &[SystemCalls], Succeeds),
    // Some systems allow only root to create user namespaces.
    case("user-namespace", &[SystemCalls], MayFail),
    case("new-session", &[SystemCalls], Succeeds),
    case("fork", &[SystemCalls], Succeeds),
    case("memory-file", &[SystemCalls], Succeeds),
    case("show-memory", &[SystemCalls], Succeeds),
    case("outlive-parent", &[SystemCalls], Succeeds),
    case("inherited", &[CleanStart], Succeeds),
    case("environment", &[CleanStart], Succeeds),
    case("many-threads", &[Limits], Succeeds),
    case("many-files", &[Limits], Succeeds),
];

pub(crate) fn trials() -> Vec<Trial> {
    let is_root = nix::unistd::geteuid().is_root();
    let users = if is_root { vec!["root", ORDINARY_UID] } else { vec!["me"] };
    let mut trials = Vec::new();
    for user in users {
        let user_label = if user == ORDINARY_UID { "me" } else { user };
        let mut add = |name: &str, check: Box<dyn FnOnce() + Send>| {
            trials.push(Trial::test(format!("as_{user_label}::{name}"), move || {
                check();
                Ok(())
            }));
        };
        for row in ATTEMPT_CASES {
            add(row.name, Box::new(move || assert_refused(user, row)));
        }
        add("work", Box::new(move || assert_normal_work_succeeds(user)));
        add("big-file", Box::new(move || assert_file_size_limited(user)));
        add("much-memory", Box::new(move || assert_memory_limited(user)));
        if user == "root" {
            add(
                "be-root",
                Box::new(|| assert_refused("root", case("be-root", &[UserId], Succeeds))),
            );
        }
    }
    trials
}

/// Runs `attempt` through a supervisor process, and returns the supervisor's stdout.
fn run_supervisor(user: &str, mode: &str, attempt: &str) -> String {
    static RUNNING_ATTEMPTS: RwLock<()> = RwLock::new(());
    // Two attempts run alone, because all attempts share the mode of the test binary, and may share
    // the user's limit on threads.
    let runs_alone = matches!(attempt, "change-own-mode" | "many-threads");
    let _exclusive_guard = runs_alone.then(|| RUNNING_ATTEMPTS.write());
    let _shared_guard = (!runs_alone).then(|| RUNNING_ATTEMPTS.read());
    let folder = tempfile::Builder::new()
        .permissions(Permissions::from_mode(0o777))
        .tempdir()
        .expect("a folder");
    // Set the permissions again, because the umask restricted them when the folder was created.
    std::fs::set_permissions(folder.path(), Permissions::from_mode(0o777)).expect("ours");
    let test_binary = std::env::current_exe().expect("a path");
    let user =
        if (user, attempt) == (ORDINARY_UID, "many-threads") { MANY_THREADS_UID } else { user };
    // Put the binary where a sandbox job can execute it. The ordinary user needs this too, because
    // that user has no more access than a job.
    let placed_binary =
        Sandbox::new(Mode::Auto).expect("nothing is required").place(&test_binary).expect("placed");
    let output = Command::new(placed_binary.path())
        .args(["supervise", user, mode, attempt])
        .arg(folder.path())
        .output()
        .expect("started");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("text")
}

fn assert_refused(user: &str, row: AttemptCase) {
    let unprotected = run_supervisor(user, "off", row.name);
    if row.unconfined == Succeeds {
        assert!(unprotected.contains("\ncould: "), "{unprotected}");
    }
    let output = run_supervisor(user, "auto", row.name);
    let in_force =
        row.refused_by.iter().any(|kind| output.contains(&format!("{kind}: in force\n")));
    if in_force {
        assert!(output.contains("\nrefused: "), "{output}");
        assert!(!output.contains(HIDDEN_FILE_TEXT), "{output}");
    } else {
        let missing = |kind: &Kind| output.contains(&format!("{kind}: missing\n"));
        assert!(row.refused_by.iter().all(missing), "{output}");
    }
}

/// Checks that a well-behaved program runs normally in the sandbox, with the folder and environment
/// that the rules grant.
fn assert_normal_work_succeeds(user: &str) {
    let output = run_supervisor(user, "auto", "work");
    assert!(output.contains("\ncould: false 55 given\n"), "{output}");
}

fn assert_file_size_limited(user: &str) {
    assert!(run_supervisor(user, "off", "big-file").contains("\ncould: "));
    let output = run_supervisor(user, "auto", "big-file");
    // The parent process may have set `SIGXFSZ` to be ignored. In that case, the write returns an
    // error instead.
    let limit_messages = ["signal: 25 (SIGXFSZ)", "refused: File too large"];
    assert!(limit_messages.iter().any(|message| output.contains(message)), "{output}");
}

fn assert_memory_limited(user: &str) {
    assert!(run_supervisor(user, "off", "much-memory").contains("\ncould: "));
    let output = run_supervisor(user, "auto", "much-memory");
    assert!(output.contains("\nrefused: "), "{output}");
}
