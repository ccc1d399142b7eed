//! Recognises the interface that a course hands out with its Raft, by the shapes of its functions.

use std::path::Path;

use super::hooks::{is_call, is_copy};
use super::lab::{Lab, name};
use super::shapes::{Function, Parameter, functions};
use crate::plan::constraints::is_built;
use crate::plan::is_test;
use crate::plan::syntax::{Token, tokens};
use crate::scenarios::RAFT;

/// The facts that the player needs. `Lab` in `judge/player/lab.go` explains most of them.
#[derive(Clone, Debug)]
pub(super) struct RaftInterface {
    pub(super) make: String,
    /// The types of the network's ends and of the storage, without their packages.
    pub(super) end: String,
    pub(super) disk: String,
    pub(super) copy: String,
    pub(super) kill: String,
    pub(super) has_snapshots: bool,
    pub(super) asks_to_install: bool,
    pub(super) reads_snapshot: bool,
    /// Why the lab's snapshots are left out, if they are.
    pub(super) remark: Option<&'static str>,
}

const NO_CONSTRUCTOR: &str = "a function like `Make(peers []*ClientEnd, me int, persister \
                              *Persister, applyCh chan ApplyMsg)`";
const OTHER_SNAPSHOTS: &str = "scenarios take no snapshots, since `Snapshot` or \
                               `CondInstallSnapshot` has other parameters than in MIT's lab";

/// Whether the graded package of `lab` is meant to be a Raft. The course's files alone tell that,
/// and a student's own say the same.
pub(super) fn is_raft(lab: &Lab) -> bool {
    let graded = Path::new(&lab.graded);
    let testers =
        lab.files.iter().filter(|(path, _)| path.parent() == Some(graded) && is_tester(lab, path));
    let has = |word: &&str| testers.clone().any(|(_, file)| file.text.contains(word));
    name(graded).to_string_lossy().to_lowercase().starts_with("raft")
        || [".Start(", ".GetState()", "chan ApplyMsg"].iter().all(has)
}

/// The kinds of contracts that scenarios can be played to, as far as a glance at `lab` tells. It is
/// none for a lab that is no Raft, and empty for one without a storage.
pub(super) fn explorers(lab: &Lab) -> Option<Vec<String>> {
    let has_storage = || lab.files.values().any(|file| file.text.contains("Persist"));
    is_raft(lab).then(|| has_storage().then(|| RAFT.to_owned()).into_iter().collect())
}

/// Whether courses have their tester in a file of this name, and it is not known to be a student's.
fn is_tester(lab: &Lab, file: &Path) -> bool {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    (stem.contains("test") || matches!(&*stem, "config" | "server"))
        && (lab.files[file].is_ours || !lab.has_course)
}

impl RaftInterface {
    /// Reads the interface of `lab`, or names the part that is missing.
    pub(super) fn find(lab: &Lab) -> Result<Self, &'static str> {
        let files = lab.files.iter().filter(|(path, file)| is_built(path, &file.text));
        let files: Vec<_> = files.map(|(path, file)| (&**path, tokens(&file.text))).collect();
        let is_own = |path: &Path| path.parent() == Some(Path::new(&lab.package));
        let all = functions_in(&files, |_| true);
        let own = functions_in(&files, |path| is_own(path) && !is_test(path));
        let testers = functions_in(&files, |path| is_own(path) && is_tester(lab, path));
        let is_used = |name: &str| testers.iter().any(|tester| tester.has(&[name, "("]));

        let makers = own.iter().filter(|function| is_constructor(function));
        let make = makers.min_by_key(|make| (make.name != "Make", !is_used(make.name)));
        let make = make.ok_or(NO_CONSTRUCTOR)?;
        let [end, disk] = [0, 2].map(|place| bare_type(&make.signature.parameters[place]));
        if !all.iter().any(|function| is_call(function) && function.owner() == Some(end)) {
            return Err("a network among its packages, with `Call(method, args, reply) bool`");
        }
        let copy = all.iter().find(|method| {
            method.owner() == Some(disk) && method.is_exported() && is_copy(method, &all)
        });
        let copy = copy.ok_or("a persister with methods like `Save` and `Copy`")?;

        // A tester may have a proxy with the same methods.
        let starts = own.iter().filter(|method| shape(method) == "Start(any)int,int,bool");
        let votes = |start: &&Function<'_>| {
            own.iter().any(|other| {
                other.owner() == start.owner() && other.name.to_lowercase().contains("vote")
            })
        };
        let raft = starts.max_by_key(votes).ok_or("`Start(command) (int, int, bool)`")?.owner();
        let has = |wanted: &str| {
            own.iter().any(|method| method.owner() == raft && shape(method).starts_with(wanted))
        };
        if !has("GetState()int,bool") {
            return Err("`GetState() (int, bool)`");
        }
        let kill = ["Kill", "Stop"].into_iter().find(|name| has(&format!("{name}()")));
        let asks_to_install = is_used("CondInstallSnapshot");
        let fits = has("Snapshot(int,[]byte)")
            && (!asks_to_install || has("CondInstallSnapshot(int,int,[]byte)bool"));
        Ok(Self {
            make: make.name.to_owned(),
            end: end.to_owned(),
            disk: disk.to_owned(),
            copy: copy.name.to_owned(),
            kill: kill.unwrap_or_default().to_owned(),
            has_snapshots: is_used("Snapshot") && fits,
            asks_to_install,
            // The tester of 2021 reads a snapshot only to copy it.
            reads_snapshot: is_used("ReadSnapshot") && (is_used("ingestSnap") || !asks_to_install),
            remark: (is_used("Snapshot") && !fits).then_some(OTHER_SNAPSHOTS),
        })
    }
}

fn functions_in<'a>(
    files: &'a [(&Path, Vec<Token<'a>>)],
    is_wanted: impl Fn(&Path) -> bool,
) -> Vec<Function<'a>> {
    let wanted = files.iter().filter(|(path, _)| is_wanted(path));
    wanted.flat_map(|(_, tokens)| functions(tokens)).collect()
}

fn is_constructor(function: &Function<'_>) -> bool {
    let [peers, me, disk, channel] = &*function.signature.parameters else { return false };
    function.receiver.is_none()
        && function.signature.results.len() == 1
        && peers.of.starts_with("[]*")
        && me.of == "int"
        && disk.of.starts_with('*')
        && channel.of.starts_with("chan")
}

/// The type that `parameter` points to, without its package: `ClientEnd`.
fn bare_type<'a>(parameter: &'a Parameter<'_>) -> &'a str {
    parameter.of.rsplit(['*', '.']).next().unwrap_or_default()
}

/// The name and the types of `function`: `Start(any)int,int,bool`.
fn shape(function: &Function<'_>) -> String {
    let types = |all: &[Parameter<'_>]| {
        let each = all.iter().map(|one| if one.is_any() { "any" } else { &one.of });
        each.collect::<Vec<_>>().join(",")
    };
    let signature = &function.signature;
    format!("{}({}){}", function.name, types(&signature.parameters), types(&signature.results))
}
