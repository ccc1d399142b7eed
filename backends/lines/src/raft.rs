//! Maps Raft onto the bridge. Its calls are the events `start`, `state` and `snapshot`, and its
//! updates the actions `apply` and `restore`.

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

use crate::bridge::{Bridge, Launcher, Mode, Result, Rpcs, Setup};
use crate::message::{Action, EventKind, ProtocolError};
use crate::storage::{Disks, Storage};
use crate::{figure2, object};

pub(super) const RPCS: Rpcs = Rpcs {
    served: &[REQUEST_VOTE, APPEND_ENTRIES, INSTALL_SNAPSHOT],
    // Programs that were written for a release may refuse a field that they do not know.
    names_sender: false,
    encode: figure2::encoded,
    decode: figure2::shown,
    ..object::RPCS
};

/// A process as a Raft.
pub(super) struct Server(pub(super) Arc<Bridge>);

/// Adds Raft to `submission`, with and without snapshots.
pub(super) fn implement(submission: Submission, launcher: Arc<Launcher>) -> Submission {
    let (plain, disks) = (Arc::clone(&launcher), Disks::default());
    let plain = move |config: Config| {
        let raft = launch(&plain, config.into(), Some(&disks));
        RaftInstance { raft, internals: None, process: None }
    };
    let compacting = move |config| launch(&launcher, config, None) as Arc<dyn Snapshots>;
    let submission = raft_api::object::implement(submission, Arc::new(plain));
    raft_api::compacting::implement(submission, Arc::new(compacting))
}

/// Starts a Raft. One that takes snapshots has no `disks`, since tests measure its storage.
fn launch(launcher: &Launcher, config: Config<Updates>, disks: Option<&Disks>) -> Arc<Server> {
    let Config { peers, me, apply, persister } = config;
    let (storage, has_snapshots) = (Storage::open(persister, disks), disks.is_none());
    let (applied, updates) = channel::unbounded();
    // The state machine may be slow, and the server does not wait for it.
    Builder::new()
        .name("state machine")
        .spawn(move || while updates.recv().is_ok_and(|update| apply.send(update).is_ok()) {});
    let is_checked = launcher.mode == Mode::Check;
    let rpcs = if is_checked { Rpcs { check: figure2::check, ..RPCS } } else { RPCS };
    let setup = Setup { name: format!("server {me}"), me, init: json!({}), peers, storage, rpcs };
    // The state machine may have ended.
    let report = move |action| update(action, has_snapshots).map(|it| drop(applied.send(it)));
    Arc::new(Server(launcher.launch(setup, report)))
}

/// Returns the update that `action` hands to the state machine.
pub(super) fn update(action: Action, has_snapshots: bool) -> Result<Update> {
    let why = match action {
        Action::Apply { index, command } => match figure2::to_command(&command) {
            Ok(command) => return Ok(ApplyMsg { index, command }.into()),
            Err(why) => why.to_string(),
        },
        Action::Restore { index, data } if has_snapshots => {
            return Ok(Snapshot { index, data: data.into_bytes().into() }.into());
        }
        Action::Restore { .. } => "it restores a snapshot, but none was taken".to_owned(),
        _ => "it emits an event, but this lab has none".to_owned(),
    };
    Err(ProtocolError::new(why, "an `apply` with a command as a client has given it"))
}

/// Reads the `result` of a `reply`, which people know in this `form`.
pub(super) fn read<T: DeserializeOwned>(result: Value, form: &str) -> Result<T> {
    serde_json::from_value(result).map_err(|why| {
        let expected = format!("a `reply` whose `result` is {form}");
        ProtocolError::new(format!("its answer is wrong: {why}"), expected)
    })
}

impl Snapshots for Server {
    fn make_with_snapshots(_config: Config<Updates>) -> Arc<Self> {
        unreachable!("a command makes it")
    }

    fn snapshot(&self, Snapshot { index, data }: Snapshot) {
        self.0.delay();
        self.0.tell(EventKind::Snapshot { index, data: String::from_utf8_lossy(&data).into() });
    }
}

impl Raft for Server {
    fn make(_config: Config) -> Arc<Self> {
        unreachable!("a command makes it")
    }

    fn start(&self, command: Command) -> Option<Started> {
        const FORM: &str = r#"{"index":…,"term":…}, or null if the server does not lead"#;
        let command = figure2::from_command(&command);
        self.0.delay();
        self.0.ask(|id| EventKind::Start { id, command }, |result| read(result, FORM))?
    }

    fn state(&self) -> (Term, bool) {
        const FORM: &str = r#"{"term":…,"leader":…}"#;
        #[derive(Deserialize)]
        struct State {
            term: Term,
            leader: bool,
        }
        let state = self.0.ask(|id| EventKind::State { id }, |result| read(result, FORM));
        state.map_or((0, false), |State { term, leader }| (term, leader))
    }

    fn kill(&self) {
        self.0.kill();
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        self.0.services()
    }
}
