//! The threads that ran in a window, and the lines that they passed.

use std::collections::{BTreeMap, BTreeSet};

use protocol::cluster::name_servers;
use protocol::probe::ThreadStep;
use protocol::trace::ServerName;

const OF_THE_TEST: &str = "calls of the test";

/// The threads of one name.
#[derive(Default)]
struct Activity<'a> {
    name: &'a str,
    servers: BTreeSet<usize>,
    lines_by_file: BTreeMap<&'a str, BTreeSet<u32>>,
}

/// Returns a line for each name of a thread in `steps`, in the order in which they first ran:
/// `ticker on server 2: src/raft.rs:80,95`. Clients are numbered after so many `servers`.
pub(super) fn summary(steps: &[ThreadStep], servers: usize) -> Vec<String> {
    let mut all: Vec<Activity<'_>> = Vec::new();
    for step in steps {
        let name = name(step);
        let position = all.iter().position(|known| known.name == name).unwrap_or_else(|| {
            all.push(Activity { name, ..Activity::default() });
            all.len() - 1
        });
        let (file, line) = step.place.rsplit_once(':').unwrap_or((&step.place, ""));
        all[position].servers.extend(server(step).filter(|server| *server < servers));
        all[position].lines_by_file.entry(file).or_default().extend(line.parse::<u32>());
    }
    all.iter().map(Activity::text).collect()
}

/// The one of `steps` at which a debugger should stop: that of the delayed thread next to its
/// `delay`, or else the first one that the test has not asked for.
pub(super) fn for_breakpoint<'a>(
    steps: &'a [ThreadStep],
    delay: Option<&ThreadStep>,
) -> Option<&'a ThreadStep> {
    let arrivals = || steps.iter().filter(|step| step.delay_us == 0);
    let near_delay = delay.and_then(|delay| {
        arrivals()
            .filter(|step| step.thread == delay.thread)
            .min_by_key(|step| step.at_ns.abs_diff(delay.at_ns))
    });
    near_delay.or_else(|| arrivals().min_by_key(|step| name(step) == OF_THE_TEST))
}

/// The server whose thread makes `step`.
pub(super) fn server(step: &ThreadStep) -> Option<usize> {
    ServerName::of_thread(&step.thread).map(|ServerName(server)| server)
}

/// The name of the thread that makes `step`, without its server and its number.
fn name(step: &ThreadStep) -> &str {
    match step.thread.split_once('/').map_or(&*step.thread, |(_, name)| name) {
        "main" | "call" | "kill" | "state" | "internals" => OF_THE_TEST,
        name if name.starts_with("thread ") => "unnamed threads",
        name => name,
    }
}

impl Activity<'_> {
    fn text(&self) -> String {
        let places = self.lines_by_file.iter().map(|(file, lines)| {
            format!("{file}:{}", lines.iter().map(u32::to_string).collect::<Vec<_>>().join(","))
        });
        let servers: Vec<usize> = self.servers.iter().copied().collect();
        let on = if servers.is_empty() { "" } else { &format!(" on {}", name_servers(&servers)) };
        format!("{}{on}: {}", self.name, places.collect::<Vec<_>>().join(" "))
    }
}
