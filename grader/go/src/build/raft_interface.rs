//! Recognizes the interface of a course's Raft by the signatures of its functions.

use std::collections::BTreeSet;
use std::path::Path;

use super::hooks::{is_rpc_call, is_storage_copy, storage_types};
use super::lab::{Lab, base_name};
use super::shapes::{Function, Parameter, parse_functions};
use crate::plan::constraints::is_built;
use crate::plan::is_test;
use crate::plan::syntax::{Token, tokenize};
use crate::scenarios::RAFT;

/// The names and features of a Raft that are needed to run scenarios on it. The type `Lab` in
/// `judge/player/lab.go` documents most fields.
#[derive(Clone, Debug)]
pub(super) struct RaftInterface {
    pub(super) constructor: String,
    /// Name of the network endpoint type without its package, such as `ClientEnd`.
    pub(super) endpoint_type: String,
    /// Name of the stable storage type without its package, such as `Persister`.
    pub(super) storage_type: String,
    pub(super) copy_method: String,
    pub(super) kill_method: String,
    pub(super) has_snapshots: bool,
    pub(super) asks_to_install: bool,
    pub(super) reads_snapshot: bool,
    /// A note that explains why scenarios take no snapshots. It is set if the lab's snapshot
    /// interface is not supported.
    pub(super) snapshot_note: Option<&'static str>,
}

const NO_CONSTRUCTOR: &str = "a function like `Make(peers []*ClientEnd, me int, persister \
                              *Persister, applyCh chan ApplyMsg)`";
const UNSUPPORTED_SNAPSHOTS_NOTE: &str = "scenarios do not test snapshots, because `Snapshot` or \
    `CondInstallSnapshot` does not have the same parameters as in MIT's lab";

/// Returns whether the graded package of `lab` is meant to be a Raft. Only the package name and the
/// tester's files are checked, so the result is the same with and without a submission.
pub(super) fn is_raft(lab: &Lab) -> bool {
    let graded_package = Path::new(&lab.graded_package);
    let testers = lab
        .files
        .iter()
        .filter(|(path, _)| path.parent() == Some(graded_package) && is_tester(lab, path));
    let tester_contains = |word: &&str| testers.clone().any(|(_, file)| file.text.contains(word));
    base_name(graded_package).to_string_lossy().to_lowercase().starts_with("raft")
        || [".Start(", ".GetState()", "chan ApplyMsg"].iter().all(tester_contains)
}

/// Returns the contract kinds that scenarios can test in `lab`, based on a quick text search.
/// Returns `None` if the lab is not a Raft, and an empty list if the Raft has no stable storage.
pub(super) fn explorable_contracts(lab: &Lab) -> Option<Vec<String>> {
    let has_storage = || lab.files.values().any(|file| file.text.contains("Persist"));
    is_raft(lab).then(|| has_storage().then(|| RAFT.to_owned()).into_iter().collect())
}

/// Returns whether `file` has a name that courses use for tester files, and is not known to be a
/// student's file.
fn is_tester(lab: &Lab, file: &Path) -> bool {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    (stem.contains("test") || matches!(&*stem, "config" | "server"))
        && (lab.files[file].is_from_course || !lab.has_course)
}

impl RaftInterface {
    /// Finds the Raft interface in `lab`. On failure, returns a description of the missing part.
    pub(super) fn find(lab: &Lab) -> Result<Self, &'static str> {
        let files = lab.files.iter().filter(|(path, file)| is_built(path, &file.text));
        let files: Vec<_> = files.map(|(path, file)| (&**path, tokenize(&file.text))).collect();
        let is_in_package = |path: &Path| path.parent() == Some(Path::new(&lab.package));
        let all_functions = functions_in(&files, |_| true);
        let package_functions = functions_in(&files, |path| is_in_package(path) && !is_test(path));
        let tester_functions =
            functions_in(&files, |path| is_in_package(path) && is_tester(lab, path));
        let tester_pairs = tester_functions.iter().flat_map(|tester| tester.body.windows(2));
        let called_names: BTreeSet<&str> =
            tester_pairs.filter(|pair| pair[1].is("(")).map(|pair| pair[0].text).collect();
        let is_used = |name: &str| called_names.contains(name);

        let constructors = package_functions.iter().filter(|function| is_constructor(function));
        let constructor = constructors
            .min_by_key(|candidate| (candidate.name != "Make", !is_used(candidate.name)));
        let constructor = constructor.ok_or(NO_CONSTRUCTOR)?;
        let [endpoint_type, storage_type] =
            [0, 2].map(|index| unqualified_type(&constructor.signature.parameters[index]));
        if !all_functions.iter().any(|function| {
            is_rpc_call(function) && function.receiver_type() == Some(endpoint_type)
        }) {
            return Err(
                "a network package inside the lab with the method `Call(method, args, reply) bool`",
            );
        }
        let storage_types = storage_types(&all_functions);
        let copy_method = all_functions.iter().find(|method| {
            method.receiver_type() == Some(storage_type)
                && method.is_exported()
                && is_storage_copy(method, &storage_types)
        });
        let copy_method =
            copy_method.ok_or("a persister type with methods like `Save` and `Copy`")?;

        // Prefer the type that also has a vote handler, because a tester may define a proxy with
        // the same `Start` method.
        let start_methods = package_functions
            .iter()
            .filter(|method| signature_string(method) == "Start(any)int,int,bool");
        let vote_methods =
            package_functions.iter().filter(|method| method.name.to_lowercase().contains("vote"));
        let voting_types: BTreeSet<_> = vote_methods.map(Function::receiver_type).collect();
        let raft_type = start_methods
            .max_by_key(|start| voting_types.contains(&start.receiver_type()))
            .ok_or("the method `Start(command) (int, int, bool)`")?
            .receiver_type();
        let has_method = |wanted: &str| {
            package_functions.iter().any(|method| {
                method.receiver_type() == raft_type && signature_string(method).starts_with(wanted)
            })
        };
        if !has_method("GetState()int,bool") {
            return Err("the method `GetState() (int, bool)`");
        }
        let kill_method =
            ["Kill", "Stop"].into_iter().find(|name| has_method(&format!("{name}()")));
        let asks_to_install = is_used("CondInstallSnapshot");
        let supports_snapshots = has_method("Snapshot(int,[]byte)")
            && (!asks_to_install || has_method("CondInstallSnapshot(int,int,[]byte)bool"));
        Ok(Self {
            constructor: constructor.name.to_owned(),
            endpoint_type: endpoint_type.to_owned(),
            storage_type: storage_type.to_owned(),
            copy_method: copy_method.name.to_owned(),
            kill_method: kill_method.unwrap_or_default().to_owned(),
            has_snapshots: is_used("Snapshot") && supports_snapshots,
            asks_to_install,
            // MIT's tester of 2021 calls `ReadSnapshot` only to copy the snapshot, and does not
            // restore state from it.
            reads_snapshot: is_used("ReadSnapshot") && (is_used("ingestSnap") || !asks_to_install),
            snapshot_note: (is_used("Snapshot") && !supports_snapshots)
                .then_some(UNSUPPORTED_SNAPSHOTS_NOTE),
        })
    }
}

fn functions_in<'a>(
    files: &'a [(&Path, Vec<Token<'a>>)],
    is_wanted: impl Fn(&Path) -> bool,
) -> Vec<Function<'a>> {
    let wanted = files.iter().filter(|(path, _)| is_wanted(path));
    wanted.flat_map(|(_, tokens)| parse_functions(tokens)).collect()
}

fn is_constructor(function: &Function<'_>) -> bool {
    let [peers, me, disk, channel] = &*function.signature.parameters else { return false };
    function.receiver.is_none()
        && function.signature.results.len() == 1
        && peers.type_name.starts_with("[]*")
        && me.type_name == "int"
        && disk.type_name.starts_with('*')
        && channel.type_name.starts_with("chan")
}

/// Returns the name of the type that `parameter` points to, without its package, such as
/// `ClientEnd`.
fn unqualified_type<'a>(parameter: &'a Parameter<'_>) -> &'a str {
    parameter.type_name.rsplit(['*', '.']).next().unwrap_or_default()
}

/// Returns the name, parameter types and result types of `function` as one string, such as
/// `Start(any)int,int,bool`.
fn signature_string(function: &Function<'_>) -> String {
    let types = |parameters: &[Parameter<'_>]| {
        let type_names = parameters
            .iter()
            .map(|parameter| if parameter.is_any() { "any" } else { &parameter.type_name });
        type_names.collect::<Vec<_>>().join(",")
    };
    let signature = &function.signature;
    format!("{}({}){}", function.name, types(&signature.parameters), types(&signature.results))
}
