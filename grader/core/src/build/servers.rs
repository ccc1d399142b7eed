//! Servers in other languages: from the submission's folder to a command that starts them.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use backend::work::{self, Files};
use confine::files::{Links, Unreadable};
use confine::place::{is_public, open_folder};
use confine::protection::Kind;
use confine::walk::Walk;
use confine::{Job, Protection, Rules, Sandbox, children};
use go_labs::build::{library, servers as go};
use protocol::{
    Catalogue, Clock, EXAMPLES, GREETING, NodeCommand, Request, SuiteInfo, SuiteKind, cut, harmless,
};
use reports::github::Mistake;
use runner::budget::Budget;
use runner::{Allowance, Ending, Program, RunResult, run_once};
use tempfile::TempDir;
use xxhash_rust::xxh3::xxh3_64;

use super::cache::{prune, touch};
use super::rust::RustBuilder;
use super::{Harness, TOOL_LIMITS, list, place};
use crate::exit::{Result, Stop};
use crate::lab::{Lab, Labs, RAFT};
use crate::machine;
use crate::package::SERVERS;
use crate::plan::command::Servers;
use crate::plan::command::program::{
    Resolved, resolved, resolved_in, search_path, split, usual_name,
};
use crate::plan::submission::Source;
use crate::process::{self, End, Line};
use crate::settings::excerpt;
use crate::signals::Interrupt;
use crate::trace::TraceFile;

/// Time for a build.
const TIMEOUT: Duration = Duration::from_mins(5);

/// Lines of a build's output, and of a server's, that are shown.
const MOST_LINES: usize = 1000;
const LAST_WORDS: usize = 20;

/// Bytes of a build's output that are shown.
const MOST_BYTES: usize = 64 << 10;

/// Seconds that a conversation may take.
const CONVERSATION_S: f64 = 60.0;

/// Servers that can be started.
pub(super) struct Ready {
    /// The command that starts one.
    pub(super) command: NodeCommand,
    /// The folders that it may read.
    pub(super) reads: Vec<PathBuf>,
    /// The copy of the submission, which must stay as long as it is used.
    pub(super) stage: Option<TempDir>,
    /// Remarks on how that copy and the command differ from what was handed in.
    pub(super) notes: Vec<String>,
}

/// Copies the submission and builds its servers, if it has a build. The products, and the caches of
/// tools, stay in `kept`, if there is that.
pub(super) fn prepare(
    servers: &Servers,
    kept: Option<&Path>,
    builder: &RustBuilder<'_>,
) -> Result<Ready> {
    servers.check_length().map_err(|why| wrong(servers, why))?;
    let sandbox = builder.sandbox;
    let is_readable = |folder| !sandbox.has_ids() || (sandbox.is_open(folder) && is_public(folder));
    // A command that a person typed may name any file on this machine, so it starts where it is.
    if !servers.is_own && is_readable(&servers.folder) {
        return ready(servers, &servers.folder, None, sandbox);
    }
    let (mut files, packages) = servers.noted_files();
    let notes: Vec<String> = note_on(&files).into_iter().chain(packages).collect();
    let stage = open_folder("servers-", sandbox.temp()).map_err(no_room)?;
    if let Some(text) = &servers.build {
        let built = kept.map(|kept| kept.join(build_key(text, servers, builder)));
        if let Some(built) = built.as_ref().filter(|built| built.is_dir()) {
            touch(built);
            files = all_in(built)?;
        } else {
            write(&mut files, text, &stage.path().join(PLACE))?;
            let done = build(text, servers, stage.path(), kept, builder);
            done.map_err(|stop| noted(stop, &notes))?;
            // The products belong to the build's user, and may be links. The servers get a copy.
            files = all_in(&stage.path().join(PLACE))?;
            for left in [PLACE, TEMP] {
                // It goes with the stage at the latest.
                let _ = fs::remove_dir_all(stage.path().join(left));
            }
            if let (Some(kept), Some(built)) = (kept, &built) {
                prune(kept);
                let new = tempfile::tempdir_in(kept).map_err(no_room)?;
                files.write(&new.path().join(PLACE)).map_err(no_room)?;
                // Another session may have been faster.
                let _ = fs::rename(new.path().join(PLACE), built);
            }
        }
    }
    let folder = stage.path().join("submission");
    write(&mut files, &servers.command, &folder)?;
    let ready = ready(servers, &folder, Some(stage), sandbox);
    let mut ready = ready.map_err(|stop| noted(stop, &notes))?;
    ready.notes.extend(notes.into_iter().chain(servers.machines_packages(&files, &ready.reads)));
    Ok(ready)
}

/// The name under which the products of the build command `text` are kept. It changes with the
/// compiler, since one Java may not run what another has compiled.
fn build_key(text: &str, servers: &Servers, builder: &RustBuilder<'_>) -> String {
    let go = uses_go(text, &servers.folder).then(|| go::commands(builder.go).ok()?).flatten();
    let path = search_path(go);
    let compilers = [text, "go", "javac"].map(|command| {
        let found = resolved_in(&path, command, &servers.folder, true, builder.sandbox).ok()?;
        let program = found.command.program.canonicalize().ok()?;
        Some((program.metadata().ok()?.modified().ok()?, program))
    });
    let sources = super::digest(Ok(&Source::Command(servers.clone())));
    format!("{sources}-{:016x}", xxh3_64(format!("{compilers:?}").as_bytes()))
}

/// The `servers` whose files are in `folder`.
fn ready(
    servers: &Servers,
    folder: &Path,
    stage: Option<TempDir>,
    sandbox: &Sandbox,
) -> Result<Ready> {
    let Resolved { command, reads, replaced } =
        resolved(&servers.command, folder, servers.is_own, sandbox)
            .map_err(|why| wrong(servers, why))?;
    let used = command.program.file_name().unwrap_or_default().display();
    let note = |named| harmless::line(&format!("`{used}` is started in place of `{named}`"));
    // Other names for a tool are not worth a note.
    let has_version = |named: &String| {
        named.ends_with(|c: char| c.is_ascii_digit()) && !named.ends_with(&*used.to_string())
    };
    let notes = replaced.filter(has_version).map(note).into_iter().collect();
    let command = NodeCommand { implements: servers.implements.clone(), ..command };
    Ok(Ready { command, reads, stage, notes })
}

/// A remark on the files that the servers do not get, if there are any.
fn note_on(files: &Files) -> Option<String> {
    let (path, why) = files.left_out.first_key_value()?;
    let more = files.left_out.len() - 1;
    let more = if more > 0 { format!(", and {more} more") } else { String::new() };
    Some(harmless::line(&format!("left out: `{}`{more}; it {why}", path.display())))
}

/// `stop` with `notes` on the submission's files, which may show its cause.
pub(super) fn noted(stop: Stop, notes: &[String]) -> Stop {
    Stop { on_files: notes.into(), ..stop.with_notes(notes) }
}

/// All files in `folder`, which a build has left.
pub(super) fn all_in(folder: &Path) -> Result<Files> {
    // A build may have put a link in the place of its folder.
    if folder.is_symlink() {
        return Err(Stop::does_not_build(format!("{} {}", folder.display(), Unreadable::Link)));
    }
    let mut rules = work::Rules::default();
    rules.takes = &|_| true;
    Ok(Files::read(folder, rules))
}

/// Writes `files` to `folder`, and lets everybody start the one that the command `text` names.
/// Linkers do that by the file's path, which a build may not.
fn write(files: &mut Files, text: &str, folder: &Path) -> Result<()> {
    let first = shlex::split(text).and_then(|words| words.into_iter().next()).unwrap_or_default();
    if let Some(file) = files.taken.get_mut(Path::new(first.trim_start_matches("./"))) {
        file.is_program = true;
    }
    files.write(folder).map_err(no_room)
}

/// The folder of a stage in which a submission is built.
const PLACE: &str = "build";
/// The folder of a stage for temporary files of a build.
const TEMP: &str = "temp";

fn no_room(error: io::Error) -> Stop {
    machine::fault("cannot create a folder for the submission", error)
}

/// A mistake in what the servers' commands are.
fn wrong(servers: &Servers, why: anyhow::Error) -> Stop {
    if servers.is_own {
        Stop::does_not_build(why.context(SERVERS))
    } else {
        Stop::usage(why.context("--node"))
    }
}

/// Builds the copy of the submission in `stage` by the command `text`.
fn build(
    text: &str,
    servers: &Servers,
    stage: &Path,
    kept: Option<&Path>,
    builder: &RustBuilder<'_>,
) -> Result<()> {
    let RustBuilder { sandbox, interrupt, .. } = *builder;
    let [place, temp] = [PLACE, TEMP].map(|name| stage.join(name));
    let uses_go = uses_go(text, &place);
    let path = &search_path(if uses_go { go::commands(builder.go)? } else { None });
    let resolved = |text| resolved_in(path, text, &place, true, sandbox);
    let Resolved { command, mut reads, .. } = resolved(text).map_err(|why| wrong(servers, why))?;
    // A path that a submission names does not count: this one compiles the library for all.
    let go = uses_go.then(|| resolved("go").ok()).flatten();
    let go = go.filter(|go| go.command.program.is_absolute()).map(|go| {
        reads.extend(go.reads);
        go.command.program
    });
    let newer = go.as_ref().and_then(|go| go::fit(&place, go));
    // A submission's own: one that others use, too, could bring them what it likes. What another
    // user has left there, a job of root's cannot use.
    let own = format!("cache-{:016x}", xxh3_64(servers.folder.as_os_str().as_encoded_bytes()));
    let cache = kept.filter(|_| !sandbox.has_ids()).map(|kept| kept.join(own));
    let cache = cache.unwrap_or_else(|| temp.clone());
    // In a cache that a build has used, links could lead our copy anywhere.
    if let Some(go) = go.filter(|_| !cache.exists()) {
        library::fill(&cache, &go, &builder.toolkit.target().join("grader"), sandbox, interrupt)?;
    }
    let folders = [Some(&*temp), Some(&*cache), kept];
    folders.into_iter().flatten().try_for_each(fs::create_dir_all).map_err(no_room)?;
    touch(&cache);
    let build = Build { text, command: &command, reads: &reads, path, cache: &cache, temp: &temp };
    build.run(sandbox, interrupt).map_err(|stop| stop.with_notes(newer.as_slice()))
}

/// Whether the command `text`, which builds the submission in `folder`, is likely to call `go`.
fn uses_go(text: &str, folder: &Path) -> bool {
    let program = split(text, true).ok().and_then(|words| usual_name(words.first()?));
    program == Some("go") || folder.join("go.mod").is_file()
}

/// Says what this machine lacks to keep servers from each other, if it lacks anything.
pub fn not_apart(sandbox: &Sandbox) -> Option<String> {
    let needed = sandbox.protections().into_iter();
    let needed = needed.filter(|of| matches!(of.kind, Kind::Files | Kind::SystemCalls));
    let missing = needed.filter_map(|Protection { kind, standing }| {
        Some(format!("no protection of {kind} ({})", standing.err()?))
    });
    let missing: Vec<String> = missing.collect();
    let missing = (!missing.is_empty()).then(|| missing.join(", "))?;
    Some(format!("servers in other languages are not kept from each other: {missing}"))
}

/// A submission's build command. It may read what a server may, and write to its folder, to `cache`
/// and to `temp`.
struct Build<'a> {
    text: &'a str,
    command: &'a NodeCommand,
    reads: &'a [PathBuf],
    /// The value of `PATH`.
    path: &'a OsStr,
    cache: &'a Path,
    temp: &'a Path,
}

impl Build<'_> {
    fn run(&self, sandbox: &Sandbox, interrupt: &Interrupt) -> Result<()> {
        let failed = |error: io::Error| machine::fault("cannot start a build", error);
        let job = sandbox.job().map_err(failed)?;
        [&*self.command.folder, self.temp]
            .into_iter()
            .try_for_each(|folder| give(&job, folder))
            .map_err(failed)?;
        let mut program = job.command(&self.command.program, &self.rules());
        let mut lines = Vec::new();
        let program = program.args(&self.command.arguments);
        let mut bytes = 0;
        let budget = Some(Budget::for_submission(TIMEOUT, self.temp.parent()));
        let end = process::run_within(program, Stdio::null(), interrupt, budget, |line| {
            let (Line::Out(line) | Line::Err(line)) = line;
            if lines.len() < MOST_LINES && bytes < MOST_BYTES {
                let line = cut(&line);
                bytes += line.len();
                lines.push(line);
            }
            ControlFlow::Continue(())
        });
        children::end_orphans();
        let why = match end.map_err(|error| machine::fault("cannot run a build", error))? {
            Ok(End::Interrupted) => return Err(interrupt.stop()),
            Ok(End::Exited(status)) if status.success() => return Ok(()),
            Ok(End::Exited(status)) => format!("it ended with {status}"),
            Ok(End::TimedOut | End::Stopped) => format!("it took over {} s", TIMEOUT.as_secs()),
            Err(why) => why,
        };
        if let Some(why) = lines.first().and_then(|line| job.refusal(line)) {
            return Err(machine::fault("cannot start a build", why));
        }
        let text = excerpt(self.text);
        let is_for_shell =
            |word: &String| matches!(&**word, "&&" | "|" | ">") || word.contains("*.");
        let needs_shell = !self.command.program.ends_with("sh")
            && self.command.arguments.iter().any(is_for_shell);
        let remedy =
            if needs_shell { "; no shell reads it, unless you write sh -c '…'" } else { "" };
        let message = format!("the submission does not build: `{text}`: {why}{remedy}");
        Err(Stop::does_not_build(message).with_details(printed(&lines)))
    }

    fn rules(&self) -> Rules {
        let Self { command, reads, path, cache, temp, .. } = *self;
        let mut rules = Rules::of_system();
        rules.execute.extend(reads.iter().cloned());
        rules.write.extend([&*command.folder, cache, temp].map(Path::to_owned));
        rules.processes = true;
        rules.limits = TOOL_LIMITS;
        rules.folder = Some(command.folder.clone());
        rules.environment = environment(path, cache, temp);
        rules
    }
}

/// Gives a folder of ours, and all that is in it, to the job's user, before anything of the
/// submission has run there.
fn give(job: &Job, folder: &Path) -> io::Result<()> {
    job.give(folder)?;
    Walk::new(folder, Links::Refused).try_for_each(|entry| job.give(&entry?.path))
}

/// Nothing is fetched, sources are in UTF-8, and whatever a tool keeps for itself goes to `cache`.
fn environment(path: &OsStr, cache: &Path, temp: &Path) -> Vec<(OsString, OsString)> {
    // Otherwise `go` starts its telemetry in a new session, and complains that this is refused.
    let words = [("LANG", "C.UTF-8"), ("GO_TELEMETRY_CHILD", "2")];
    let words = words.into_iter().chain(library::VARIABLES);
    let folders = ["HOME", "GOCACHE", "GOPATH", "XDG_CACHE_HOME"];
    let words = words.map(|(name, value)| (name, OsString::from(value)));
    let folders = folders.map(|name| (name, cache.into()));
    let all = words.chain(folders).chain([("PATH", path.into()), ("TMPDIR", temp.into())]);
    all.map(|(name, value)| (name.into(), value)).collect()
}

/// Whether servers in other languages can run `suite`, if they implement its contract.
pub(super) fn can_run(suite: &SuiteInfo) -> bool {
    !suite.processes && Labs::all().each().all(|lab| !lab.starter.only_in_rust.contains(&suite.id))
}

/// The ids of the tests of the contract `kind` that a conversation can be made of.
pub fn tests_of<'a>(kind: &str, catalogue: &'a Catalogue) -> Vec<&'a str> {
    let fits = |suite: &&SuiteInfo| {
        let is_simulated = suite.kind == SuiteKind::Runs && suite.clock != Some(Clock::Real);
        suite.tests_kind(kind) && is_simulated && can_run(suite)
    };
    catalogue.suites.iter().filter(fits).flat_map(|it| &it.tests).map(|test| &*test.id).collect()
}

/// Example lines for all that a course's `lab` and its servers say to each other.
///
/// # Errors
/// When the lab can be solved only in Rust.
pub fn examples(lab: &Lab, builder: &RustBuilder<'_>) -> Result<Vec<String>> {
    let RustBuilder { sandbox, interrupt, artifacts, .. } = *builder;
    let judge = place(artifacts.judge()?, sandbox)?;
    let catalogue = list::alone(judge.path(), sandbox, interrupt)?;
    let program = Program::confined(judge.path(), sandbox);
    let refusal = |why: &str| Stop::usage(format!("the lab `{}` needs Rust: {why}", lab.name));
    let mut found = BTreeMap::<String, Vec<String>>::new();
    for test in lab.contracts.iter().flat_map(|kind| tests_of(kind, &catalogue)) {
        let trace = TraceFile::temporary()?;
        let result = converse(&program, (EXAMPLES, test), Some(trace.path().into()), interrupt)?;
        if let Some(failure) = result.failure() {
            return Err(refusal(&failure.message));
        }
        let lines = fs::read(trace.path()).and_then(|text| Ok(serde_json::from_slice(&text)?));
        found.append(&mut lines.map_err(|why| machine::fault("cannot read the examples", why))?);
        if lab.contracts.iter().all(|kind| found.contains_key(kind)) {
            break;
        }
    }
    found.retain(|kind, _| lab.contracts.contains(kind));
    if found.is_empty() {
        return Err(refusal("none of its tests can run an event loop; leave out --language"));
    }
    Ok(found.into_values().flatten().collect())
}

/// Lets `program` run `test` for a `purpose` other than its verdict, such as [`GREETING`].
///
/// # Errors
/// When we are interrupted, or it could not be played.
pub fn converse(
    program: &Program,
    asked: (&str, &str),
    trace: Option<PathBuf>,
    interrupt: &Interrupt,
) -> Result<RunResult> {
    converse_within(&allowance(), program, asked, trace, interrupt)
}

/// The limits of a conversation.
pub(super) fn allowance() -> Allowance {
    Allowance { nodes: true, ..Allowance::for_test(Clock::Sim, CONVERSATION_S) }
}

/// Like [`converse`], with other limits.
pub(super) fn converse_within(
    allowance: &Allowance,
    program: &Program,
    (purpose, test): (&str, &str),
    trace: Option<PathBuf>,
    interrupt: &Interrupt,
) -> Result<RunResult> {
    let request = Request { trace, ..super::request(&format!("{purpose}:{test}"))? };
    let result = run_once(program, &request, allowance, interrupt.cancel());
    match &result.ending {
        Ending::Cancelled => Err(interrupt.stop()),
        Ending::Failed(failure) if failure.kind.says_nothing() => {
            Err(machine::fault("cannot talk to a server", &failure.message))
        }
        _ => Ok(result),
    }
}

/// Whether the grader has said this line of a conversation; only its lines begin with the time.
pub fn is_event(line: &str) -> bool {
    line.starts_with("{\"now\":")
}

/// The test that a conversation with `servers` is made of: the first that is not hidden, or else
/// the first of all.
pub(super) fn first_test<'a>(
    servers: &Servers,
    catalogue: &'a Catalogue,
    builder: &RustBuilder<'_>,
) -> Option<&'a str> {
    let tests = servers.implements.iter().flat_map(|kind| tests_of(kind, catalogue));
    tests.min_by_key(|id| builder.hidden.is_match(id))
}

/// Makes sure that the command of `servers` starts one: that it answers the first event.
pub(super) fn greet(harness: &Harness, servers: &Servers, builder: &RustBuilder<'_>) -> Result<()> {
    let Some(test) = first_test(servers, &harness.catalogue, builder) else { return Ok(()) };
    let result = converse(&harness.program(), (GREETING, test), None, builder.interrupt)?;
    let Some(failure) = result.failure() else { return Ok(()) };
    // Only in a course's own lab does the first event carry a value that the test chose.
    if builder.hidden.is_match(test) && !servers.implements.iter().any(|kind| kind == RAFT) {
        return Err(Stop::does_not_build(format!(
            "`{}` does not start; all tests are hidden, so its output is shown only with settings \
             that hide none",
            excerpt(&servers.command)
        )));
    }
    let text = excerpt(&servers.command);
    let message = format!("`{text}` does not start: {}", failure.message);
    let place = failure.location.as_deref().and_then(|place| place.rsplit_once(':'));
    let mistake = place.map(|(file, line)| Mistake {
        file: servers.folder.join(file),
        line: line.parse().ok(),
        what: failure.message.clone(),
    });
    let details = [result.log.last_lines(LAST_WORDS), failure.details.clone()].concat();
    let stop = Stop::does_not_build(message).with_details(printed(&details));
    Err(stop.with_mistakes(mistake.into_iter().collect()))
}

/// Lines that a submission has printed.
fn printed(lines: &[String]) -> String {
    lines.iter().map(|line| cut(&harmless::line(line)) + "\n").collect()
}
