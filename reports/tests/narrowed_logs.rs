//! Tests the log of a test without a cluster, and logs that are narrowed or have many servers.

use insta::assert_snapshot;
use proptest::prelude::*;
use protocol::trace::TraceEvent;
use reports::Timeline;
use reports::terminal::Options;
use reports::trace::{Selection, Trace, columns};
use unicode_width::UnicodeWidthStr;

use crate::traces::TraceWriter;

const GROUPS: [&str; 4] = ["controller", "shardkv 100", "shardkv 101", "shardkv 102"];
const FIRST_CLIENT: u64 = 12;

fn render(trace: &Trace, selection: &Selection, width: usize) -> String {
    let mut text = Vec::new();
    columns::write(trace, selection, Options { width, color: false }, &mut text).unwrap();
    String::from_utf8(text).unwrap()
}

/// Returns a trace in which two deposits overlap, and a later call never returns.
fn bank_trace() -> Trace {
    let mut trace = TraceWriter::default();
    trace.line("main", TraceEvent::Action, 0, 0, "creates bank");
    trace.wait(1).line("main", TraceEvent::Call, 0, 0, "create_account(account 1)");
    trace.wait(1).line("main", TraceEvent::CallReturn, 0, 0, "Ok(())");
    trace.wait(1).step("1. Deposit");
    trace.wait(1).line("ann", TraceEvent::Call, 0, 1, "deposit(account 1, 5)");
    trace.wait(1).line("bob", TraceEvent::Call, 0, 2, "deposit(account 10, 1)");
    trace.wait(1).line("bank/deposit", TraceEvent::Log, 3, 0, "print: locked");
    trace.wait(1).line("main", TraceEvent::Call, 0, 3, "");
    trace.wait(1).line("main", TraceEvent::CallReturn, 0, 3, "a hidden answer");
    trace.wait(1).line("bob", TraceEvent::CallReturn, 0, 2, "Ok(())");
    trace.wait(20_000).line("ann", TraceEvent::CallReturn, 0, 1, "Ok(())");
    trace.wait(1).line("main", TraceEvent::Call, 0, 4, "balance(account 1)");
    trace.line("main", TraceEvent::BlameCall, 0, 1, "");
    trace.to_trace()
}

/// Returns a trace of twelve servers and two clients. Each client appends to its own key in its own
/// group, and the text of each command is cut before the key.
fn sharded_trace() -> Trace {
    let mut trace = TraceWriter::default();
    for server in 0..FIRST_CLIENT {
        let (group, member) = (server / 3, server % 3);
        let lane = format!("group={group} name={} #{member}", GROUPS[group as usize]);
        trace.line("test", TraceEvent::Start, server, 0, &lane);
        trace.server_event(TraceEvent::Connect, server);
    }
    for (call, (key, server)) in (0..).zip([(7, 3), (17, 6)]) {
        let client = FIRST_CLIENT + call;
        let operation = format!("Append(\"{key}\", \"x 7 y\")");
        let command = format!("command={{ClientId:90{call} Seq:1 Config:{{Sha…#{call}f");
        trace.wait(20_000).line("test", TraceEvent::Start, client, 1, "");
        trace.server_event(TraceEvent::Connect, client);
        trace.wait(1).line("test", TraceEvent::Invoke, client, call, &operation);
        let request = format!("Append {{Key:\"{key}\" Value:\"x 7 y\" ClientId:90{call} Seq:1}}");
        trace.wait(1).request(client, call, &format!("to={server} rpc=other text={request}"));
        trace.wait(1).line("test", TraceEvent::Leader, server, 1, "");
        trace.line("test", TraceEvent::Accept, server, 0, &format!("index=1 term=1 {command}"));
        for applier in server..server + 3 {
            trace.wait(1).line(
                "test",
                TraceEvent::Apply,
                applier,
                0,
                &format!("index=1 {command}"),
            );
        }
        trace.wait(1).answer(server, call, "rpc=other text={Err:\"OK\"}");
        trace.wait(1).network(TraceEvent::Receive, call);
        trace.line("test", TraceEvent::Return, client, call, &operation);
        trace.wait(20_000).server_event(TraceEvent::Crash, server + 1);
    }
    trace.to_trace()
}

#[test]
fn log_shows_the_thread_of_each_call() {
    assert_snapshot!(render(&bank_trace(), &Selection::default(), 100));
}

#[test]
fn log_filter_selects_calls_by_phrase_or_thread_name() {
    let narrowed = |key: &str| {
        render(&bank_trace(), &Selection { key: Some(key.into()), ..Selection::default() }, 100)
    };
    let (account, thread) = (narrowed("account 1"), narrowed("bob"));
    assert!(account.contains("deposit(account 1, 5)") && !account.contains("bob"), "{account}");
    assert!(thread.contains("deposit(account 10, 1)") && !thread.contains("ann"), "{thread}");
}

#[test]
fn timeline_shows_the_calls_of_each_thread_in_a_separate_lane() {
    let timeline = Timeline::from_trace(&bank_trace());
    assert_eq!(timeline.names, ["main", "ann", "bob", "bank/deposit"]);
    let calls = timeline.operations.iter().map(|call| (call.client, &*call.text, call.is_blamed));
    assert_eq!(
        calls.collect::<Vec<_>>(),
        [
            (0, "create_account(account 1) = Ok(())", false),
            (1, "deposit(account 1, 5) = Ok(())", true),
            (2, "deposit(account 10, 1) = Ok(())", false),
            (0, "balance(account 1)", false),
        ]
    );
}

#[test]
fn timeline_reuses_lanes_for_threads_that_do_not_overlap() {
    let mut trace = TraceWriter::default();
    for call in 0..60_u64 {
        trace.wait(1).line(&format!("thread {call}"), TraceEvent::Call, 0, call, "work()");
        if let Some(done) = call.checked_sub(2) {
            trace.wait(1).line("", TraceEvent::CallReturn, 0, done, "");
        }
    }
    let timeline = Timeline::from_trace(&trace.to_trace());
    assert_eq!(timeline.clients, [0, 1, 2]);
    assert_eq!(timeline.operations[4].text, "work() [thread 4]");
    assert!(timeline.operations.windows(3).all(|calls| calls[0].client != calls[2].client));
}

#[test]
fn log_with_many_servers_fits_in_100_columns() {
    assert_snapshot!(render(&sharded_trace(), &Selection::default(), 100));
}

#[test]
fn log_filters_by_key_client_and_group_select_the_same_operation() {
    let trace = sharded_trace();
    let by_key = render(&trace, &Selection { key: Some("7".into()), ..Selection::default() }, 100);
    assert_snapshot!(by_key);
    for selection in [
        Selection { client: Some(12), ..Selection::default() },
        Selection { group: Some([3, 4, 5].into()), ..Selection::default() },
    ] {
        assert_eq!(render(&trace, &selection, 100), by_key, "{selection:?}");
    }
    assert!(!trace.has_match(&Selection { key: Some("8".into()), ..Selection::default() }));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, ..ProptestConfig::default() })]
    #[test]
    fn log_lines_fit_the_terminal_width(width in 60_usize..200, key in prop::option::of(".{1,3}")) {
        for trace in [bank_trace(), sharded_trace()] {
            let selection = Selection { key: key.clone(), ..Selection::default() };
            let log = render(&trace, &selection, width);
            prop_assert!(log.lines().all(|line| line.width() <= width), "{log}");
        }
    }
}
