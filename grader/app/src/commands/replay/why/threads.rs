//! Summarizes which threads ran in a time window, and which source lines they executed.

use std::collections::{BTreeMap, BTreeSet};

use protocol::cluster::name_servers;
use protocol::probe::ThreadStep;
use protocol::trace::ServerName;

const TEST_CALLS_LABEL: &str = "threads that handle the test's calls";

/// The servers and source lines at which the threads with the same name were active.
#[derive(Default)]
struct ThreadActivity<'a> {
    name: &'a str,
    servers: BTreeSet<usize>,
    lines_by_file: BTreeMap<&'a str, BTreeSet<u32>>,
}

/// Returns one line for each thread name in `steps`, in order of first appearance. An example is
/// `ticker on server 2: src/raft.rs:80,95`.
///
/// `servers` is the number of servers. IDs from that number on belong to clients, and are not
/// listed.
pub(super) fn summarize(steps: &[ThreadStep], servers: usize) -> Vec<String> {
    let mut activities: Vec<ThreadActivity<'_>> = Vec::new();
    for step in steps {
        let name = thread_name(step);
        let position =
            activities.iter().position(|activity| activity.name == name).unwrap_or_else(|| {
                activities.push(ThreadActivity { name, ..ThreadActivity::default() });
                activities.len() - 1
            });
        let (file, line) = step.place.rsplit_once(':').unwrap_or((&step.place, ""));
        activities[position].servers.extend(server_id(step).filter(|server| *server < servers));
        activities[position].lines_by_file.entry(file).or_default().extend(line.parse::<u32>());
    }
    activities.iter().map(ThreadActivity::format_line).collect()
}

/// Chooses the step at which a debugger should stop.
///
/// If `delay` is given, chooses the step of the delayed thread that is closest in time to the
/// delay. Otherwise, chooses the first step, and prefers threads that do not handle a call from the
/// test.
pub(super) fn breakpoint_step<'a>(
    steps: &'a [ThreadStep],
    delay: Option<&ThreadStep>,
) -> Option<&'a ThreadStep> {
    let undelayed_steps = || steps.iter().filter(|step| step.delay_us == 0);
    let near_delay = delay.and_then(|delay| {
        undelayed_steps()
            .filter(|step| step.thread == delay.thread)
            .min_by_key(|step| step.at_ns.abs_diff(delay.at_ns))
    });
    near_delay
        .or_else(|| undelayed_steps().min_by_key(|step| thread_name(step) == TEST_CALLS_LABEL))
}

/// Returns the ID of the server whose thread performed `step`, or `None` if the thread belongs to
/// no server.
pub(super) fn server_id(step: &ThreadStep) -> Option<usize> {
    ServerName::of_thread(&step.thread).map(|ServerName(server)| server)
}

/// Returns the display name of the thread that performed `step`, without the server prefix. All
/// unnamed threads share one name, and so do all threads that handle calls from the test.
fn thread_name(step: &ThreadStep) -> &str {
    match step.thread.split_once('/').map_or(&*step.thread, |(_, name)| name) {
        "main" | "call" | "kill" | "state" | "internals" => TEST_CALLS_LABEL,
        name if name.starts_with("thread ") => "unnamed threads",
        name => name,
    }
}

impl ThreadActivity<'_> {
    fn format_line(&self) -> String {
        let locations = self.lines_by_file.iter().map(|(file, lines)| {
            format!("{file}:{}", lines.iter().map(u32::to_string).collect::<Vec<_>>().join(","))
        });
        let servers: Vec<usize> = self.servers.iter().copied().collect();
        let on_servers =
            if servers.is_empty() { "" } else { &format!(" on {}", name_servers(&servers)) };
        format!("{}{on_servers}: {}", self.name, locations.collect::<Vec<_>>().join(" "))
    }
}
