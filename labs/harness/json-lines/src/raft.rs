//! Implements the Raft contract with JSON-lines processes. Calls to Raft become the events `start`,
//! `state` and `snapshot`. The actions `apply` and `restore` become updates for the state machine.

use std::sync::Arc;

use labapi::Submission;
use labrpc::Service;
use labrt::channel;
use labrt::thread::Builder;
use raft_api::{
    APPEND_ENTRIES, ApplyMsg, Command, Config, INSTALL_SNAPSHOT, REQUEST_VOTE, Raft, RaftInstance,
    Snapshot, Snapshots, Started, Term, Update, Updates,
};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::bridge::{Bridge, Launcher, Mode, ProcessConfig, Result, RpcCodec};
use crate::message::{Action, EventKind, ProtocolError};
use crate::storage::{Disks, Storage};
use crate::{figure2, object};

pub(super) const RAFT_RPC_CODEC: RpcCodec = RpcCodec {
    default_methods: &[REQUEST_VOTE, APPEND_ENTRIES, INSTALL_SNAPSHOT],
    // Raft's variant of the protocol has no `from` field. The arguments name the sender.
    includes_sender: false,
    encode: figure2::encode_body,
    decode: figure2::decode_body,
    ..object::JSON_RPC_CODEC
};

/// A server process that acts as a Raft server.
pub(super) struct Server(pub(super) Arc<Bridge>);

/// Adds two Raft implementations to `submission`, one with snapshots and one without.
pub(super) fn implement(submission: Submission, launcher: Arc<Launcher>) -> Submission {
    let (plain_launcher, disks) = (Arc::clone(&launcher), Disks::default());
    let make_plain = move |config: Config| {
        let raft = launch(&plain_launcher, config.into(), Some(&disks));
        RaftInstance { raft, internals: None, process: None }
    };
    let make_compacting = move |config| launch(&launcher, config, None) as Arc<dyn Snapshots>;
    let submission = raft_api::object::implement(submission, Arc::new(make_plain));
    raft_api::compacting::implement(submission, Arc::new(make_compacting))
}

/// Starts a Raft server process. `disks` keeps the saved values outside the persister. It is `None`
/// for a Raft that takes snapshots, because the tests measure how much such a Raft stores in the
/// persister.
fn launch(launcher: &Launcher, config: Config<Updates>, disks: Option<&Disks>) -> Arc<Server> {
    let Config { peers, me, apply, persister } = config;
    let (storage, has_snapshots) = (Storage::open(persister, disks), disks.is_none());
    let (update_sender, updates) = channel::unbounded();
    // Forward updates on a separate thread, so that a slow state machine does not block the server.
    Builder::new()
        .name("state machine")
        .spawn(move || while updates.recv().is_ok_and(|update| apply.send(update).is_ok()) {});
    let is_checked = launcher.mode == Mode::Check;
    let rpc_codec = if is_checked {
        RpcCodec { validate: figure2::validate_body, ..RAFT_RPC_CODEC }
    } else {
        RAFT_RPC_CODEC
    };
    let config = ProcessConfig {
        name: format!("server {me}"),
        me,
        init_fields: json!({}),
        peers,
        storage,
        rpc_codec,
    };
    // Ignore send errors, because the state machine may already have stopped.
    let on_test_action = move |action| {
        action_to_update(action, has_snapshots).map(|update| drop(update_sender.send(update)))
    };
    Arc::new(Server(launcher.launch(config, on_test_action)))
}

/// Converts an `apply` or `restore` action to an update for the state machine. Any other action is
/// a protocol error.
pub(super) fn action_to_update(action: Action, has_snapshots: bool) -> Result<Update> {
    let reason = match action {
        Action::Apply { index, command } => match figure2::command_from_json(&command) {
            Ok(command) => return Ok(ApplyMsg { index, command }.into()),
            Err(error) => error.to_string(),
        },
        Action::Restore { index, data } if has_snapshots => {
            return Ok(Snapshot { index, data: data.into_bytes().into() }.into());
        }
        Action::Restore { .. } => {
            "the program sent a `restore` action, but this test does not use snapshots".to_owned()
        }
        _ => "the program sent an `emit` action, but this lab does not use `emit`".to_owned(),
    };
    Err(ProtocolError::new(reason, "an `apply` action with a command that a client submitted"))
}

/// Deserializes the `result` field of a `reply` action. `expected_form` describes a valid result
/// for the error message.
pub(super) fn parse_reply<T: DeserializeOwned>(result: Value, expected_form: &str) -> Result<T> {
    serde_json::from_value(result).map_err(|error| {
        let expected = format!("a `reply` whose `result` is {expected_form}");
        ProtocolError::new(
            format!("the program sent a `reply` with an invalid `result`: {error}"),
            expected,
        )
    })
}

impl Snapshots for Server {
    fn make_with_snapshots(_config: Config<Updates>) -> Arc<Self> {
        unreachable!("this server is created by `launch`, and never by this constructor")
    }

    fn snapshot(&self, Snapshot { index, data }: Snapshot) {
        self.0.maybe_delay();
        self.0.notify(EventKind::Snapshot { index, data: String::from_utf8_lossy(&data).into() });
    }
}

impl Raft for Server {
    fn make(_config: Config) -> Arc<Self> {
        unreachable!("this server is created by `launch`, and never by this constructor")
    }

    fn start(&self, command: Command) -> Option<Started> {
        const EXPECTED_FORM: &str =
            r#"{"index":…,"term":…}, or null if the server is not the leader"#;
        let command = figure2::command_to_json(&command);
        self.0.maybe_delay();
        self.0.request(
            |id| EventKind::Start { id, command },
            |result| parse_reply(result, EXPECTED_FORM),
        )?
    }

    fn state(&self) -> (Term, bool) {
        const EXPECTED_FORM: &str = r#"{"term":…,"leader":…}"#;
        #[derive(Deserialize)]
        struct State {
            term: Term,
            leader: bool,
        }
        let state = self
            .0
            .request(|id| EventKind::State { id }, |result| parse_reply(result, EXPECTED_FORM));
        state.map_or((0, false), |State { term, leader }| (term, leader))
    }

    fn kill(&self) {
        self.0.kill();
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        self.0.services()
    }
}
