//! `grader doctor`.

mod scope;

use std::fmt::Write;
use std::path::Path;
use std::process::Command;

use anstyle::{AnsiColor, Style};
use anyhow::ensure;
use confine::{Mode, children};
use go_labs::build::toolchain;
use protocol::{Clock, harmless};
use reports::units::plural;
use rustix::fs::{Access, access, statvfs};

use crate::build::prebuilt::BuildFor;
use crate::build::rust::RustBuilder;
use crate::build::{self, compiler, features, packaged, trial};
use crate::cli::{self, DoctorArgs};
use crate::exit::{MACHINE, PASSED, Result, Stop};
use crate::language;
use crate::machine;
use crate::plan::Base;
use crate::plan::jobs::Jobs;
use crate::session::about;
use crate::signals::Interrupt;
use crate::terminal::Screen;
use scope::{Need, Scope, Work};

/// The state of one thing that grading uses.
enum Finding {
    /// It is there.
    Fine(String),
    /// It is missing, and grading goes on without it.
    Lacking(String),
    /// Without it, nothing can be graded.
    Missing(String),
    /// It was not tried, since that takes a long build which may not be needed.
    Skipped(String),
}

use Finding::{Fine, Lacking, Missing, Skipped};

/// Looks at all that grading uses, and says how to get what is missing.
pub(crate) fn doctor(args: &DoctorArgs, base: &Base) -> Result<u8> {
    let interrupt = Interrupt::listen()?;
    let mut code = PASSED;
    // Each line is shown at once, since the trials take a while.
    let mut show = |what: &str, finding: Finding| {
        if interrupt.signal().is_some() {
            return Err(interrupt.stop());
        }
        if matches!(finding, Missing(_)) {
            code = MACHINE;
        }
        Screen::Stdout.print(&line(what, &finding))
    };
    let jobs = Jobs::new(base.settings.jobs)?.simulated();
    show("machine", limits(jobs))?;
    show("command", command())?;
    show("toolkit", toolkit(base))?;
    let scope = Scope::new(&args.languages, &base.settings);
    show("language", Fine(scope.words()))?;
    let rust = scope.need(Work::Rust);
    let is_packaged =
        build::with_builder(BuildFor::Submissions(&[]), base, &interrupt, |builder| {
            Ok(builder.artifacts.is_packaged())
        });
    let compiles_judge = !is_packaged.unwrap_or(false) && !scope.is_only_go_test();
    if rust != Need::Unused || compiles_judge {
        for (what, finding) in [("compiler", compiler(base)), ("linker", linker())] {
            match finding {
                Missing(why) if rust != Need::Required && !compiles_judge => {
                    show(what, Lacking(format!("for labs in Rust: {why}")))?;
                }
                finding => show(what, finding)?,
            }
        }
    }
    if rust != Need::Unused {
        show("style", style_tools(base))?;
    }
    show("disk", disk(base))?;
    show("sandbox", sandbox(base))?;
    if scope.need(Work::GoTest) != Need::Unused {
        show("network", network(base))?;
    }
    show("clock", clock())?;
    show("history", history(base))?;
    let servers = language::all().iter().map(|it| (it.name, Work::Servers(it.name)));
    for (name, work) in [("rust", Work::Rust)].into_iter().chain(servers) {
        let need = scope.need(work);
        if need == Need::Unused {
            continue;
        }
        let wanted = if work == Work::Rust { [].into() } else { features::of_raft_servers() };
        let tried = build::with_builder(BuildFor::One(&wanted), base, &interrupt, |builder| {
            try_work(work, need, &scope, builder)
        });
        if let Some(finding) = tried.unwrap_or_else(|stop| Some(Missing(stop.message))) {
            show(name, finding)?;
        }
    }
    let need = scope.need(Work::GoTest);
    if need != Need::Unused {
        show("go test", go_lab(base, jobs, need == Need::Required, &interrupt))?;
    }
    Ok(code)
}

/// Tries a package in Rust or servers, unless that needs a first build of the toolkit for nothing.
/// `None` if it is of no interest.
fn try_work(
    work: Work,
    need: Need,
    scope: &Scope,
    builder: &RustBuilder<'_>,
) -> Result<Option<Finding>> {
    let artifacts = builder.artifacts;
    let language = language::all().iter().find(|it| work == Work::Servers(it.name));
    let is_required = need == Need::Required;
    let has_judge = language.is_some() && artifacts.is_packaged();
    if !is_required && !has_judge {
        // Whoever has no compiler, and needs none for the judge, works in another language.
        let has_no_rust = artifacts.is_packaged() && compiler::find(builder.toolkit).is_err();
        if has_no_rust || scope.is_only_go_test() {
            return Ok(None);
        }
        if !artifacts.has_libraries() {
            let remedy = match language {
                Some(language) if language.name == "go" => {
                    "`grader doctor` in such a package".into()
                }
                Some(language) => format!("`grader doctor {}`", language.name),
                None => "`grader doctor rust`".to_owned(),
            };
            return Ok(Some(Skipped(format!("its trial compiles for minutes; {remedy} makes it"))));
        }
    }
    Ok(Some(if let Some(language) = language {
        tried(trial::servers(language, builder), is_required)
    } else {
        artifacts.node_side()?;
        tried(trial::rust(builder), true)
    }))
}

fn line(what: &str, finding: &Finding) -> String {
    let (color, mark, text) = match finding {
        Fine(text) => (AnsiColor::Green, "ok", text),
        Lacking(text) => (AnsiColor::Yellow, "lacking", text),
        Missing(text) => (AnsiColor::Red, "missing", text),
        Skipped(text) => (AnsiColor::Yellow, "skipped", text),
    };
    let style = Style::new().fg_color(Some(color.into()));
    let mut line = String::new();
    // Writing to a string cannot fail.
    let _ = writeln!(line, "{style}{mark:7}{style:#}  {what:8}  {text}");
    line
}

/// The result of a step, or its error.
fn found(result: Result<String>) -> Finding {
    result.map_or_else(|Stop { message, .. }| Missing(message), Fine)
}

fn limits(jobs: usize) -> Finding {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let checked = machine::check().and_then(|()| machine::check_jobs(jobs));
    found(checked.map(|()| format!("{cores} processor cores, and no limit that is too low")))
}

fn command() -> Finding {
    if cli::is_optimized() {
        return Fine(format!("grader {}, optimized", cli::version()));
    }
    Lacking(format!(
        "grader {} is not optimized, which slows down classes and labs in Go; use the release \
         archive, or build it in a clone with `--release` or `cargo install`",
        cli::version()
    ))
}

fn toolkit(base: &Base) -> Finding {
    found(base.toolkit().map(|toolkit| toolkit.root().display().to_string()))
}

fn compiler(base: &Base) -> Finding {
    found(base.toolkit().and_then(|toolkit| {
        let compiler = compiler::find(&toolkit)?;
        let advice = packaged::crates::advice(&compiler).map(|advice| format!("; {advice}"));
        Ok(compiler.version()? + &advice.unwrap_or_default())
    }))
}

fn linker() -> Finding {
    found(version(Command::new("cc")).map_err(|why| machine::fault("linker `cc` not found", why)))
}

/// The tools that the suite `style` asks about a submission's sources.
fn style_tools(base: &Base) -> Finding {
    let Ok(compiler) = base.toolkit().and_then(|toolkit| compiler::find(&toolkit)) else {
        return Lacking("no compiler, so neither rustfmt nor clippy".to_owned());
    };
    let tools = ["rustfmt", "clippy-driver"];
    let lacking = tools.iter().find(|tool| version(Command::new(compiler.tool(tool))).is_err());
    match lacking {
        None => Fine("rustfmt and clippy".to_owned()),
        Some(tool) => Lacking(format!(
            "no {tool}, which the suite `style` needs: `rustup component add rustfmt clippy`"
        )),
    }
}

/// The result of a trial. A failure is fatal if the course needs the language.
fn tried(trial: Result<()>, is_needed: bool) -> Finding {
    match trial {
        Ok(()) => Fine("a known-good submission builds and runs".to_owned()),
        Err(stop) if is_needed => Missing(stop.message),
        Err(stop) => Lacking(stop.message),
    }
}

/// The toolchain for labs in Go, and a trial of it.
fn go_lab(base: &Base, jobs: usize, is_needed: bool, interrupt: &Interrupt) -> Finding {
    let clock = base.settings.clock.unwrap_or(Clock::Sim);
    let trial = base.go(false, interrupt, true).and_then(|go| go.trial_with(clock, jobs));
    match (tried(trial, is_needed), toolchain::found(&base.settings.go)) {
        (Fine(works), Ok(toolchain)) => Fine(format!("{works}, with {toolchain}")),
        (finding, _) => finding,
    }
}

/// The first line of what a program says of its version.
fn version(mut program: Command) -> anyhow::Result<String> {
    let answer = program.arg("--version").output()?;
    ensure!(answer.status.success(), "it ended with {}", answer.status);
    let said = String::from_utf8_lossy(&answer.stdout);
    Ok(harmless::line(said.lines().next().unwrap_or_default()))
}

/// Bytes that libraries, programs and logs of a course take.
const ROOM: u64 = 4 << 30;

fn disk(base: &Base) -> Finding {
    let target = base.toolkit().map_or_else(|_| std::env::temp_dir(), |toolkit| toolkit.target());
    let folder = existing(&target);
    if let Err(error) = access(folder, Access::WRITE_OK) {
        let what = format!("cannot build anything in {}", target.display());
        return Missing(machine::fault(what, error).message);
    }
    let Ok(found) = statvfs(folder) else {
        return Lacking(format!("nothing is known about {}", folder.display()));
    };
    let free = found.f_bavail.saturating_mul(found.f_frsize);
    let said = format!("{} GiB free for what is built, in {}", free >> 30, target.display());
    if free < ROOM { Lacking(format!("{said}; a course needs some 4 GiB")) } else { Fine(said) }
}

/// `folder`, or where it will be when it is made.
fn existing(folder: &Path) -> &Path {
    folder.ancestors().find(|folder| folder.exists()).unwrap_or(folder)
}

fn sandbox(base: &Base) -> Finding {
    // As before each grading; whether it worked is among the protections.
    let _ = children::adopt_orphans();
    let sandbox = about::sandbox(&base.sandbox, false);
    if sandbox.is_whole() {
        return Fine(sandbox.words());
    }
    Lacking(format!("{}; docs/trust.md says what each needs", sandbox.words()))
}

fn network(base: &Base) -> Finding {
    let Err(why) = base.sandbox.own_network() else {
        return Fine("each run of a lab in Go can have a network of its own".to_owned());
    };
    let then = match base.sandbox.mode() {
        Mode::Require => "are refused",
        Mode::Auto | Mode::Off => "get the machine's network, one run at a time",
    };
    Lacking(format!("{why}; labs in Go that use TCP or UDP {then}"))
}

fn clock() -> Finding {
    match runner::addresses::fix() {
        Ok(()) => Fine("a run on the simulated clock repeats exactly".to_owned()),
        Err(why) => Lacking(format!(
            "{why}; a replay may differ where a hash depends on addresses (in Docker, add \
                 --security-opt seccomp=unconfined)"
        )),
    }
}

fn history(base: &Base) -> Finding {
    match base.history() {
        Ok(store) => {
            let (sessions, folder) = (store.entries().len(), store.folder());
            let said = format!("{} in {}", plural(sessions as u64, "session"), folder.display());
            match access(existing(folder), Access::WRITE_OK) {
                Ok(()) => Fine(said),
                Err(error) => Lacking(format!(
                    "{said}, and no more can be kept: {error}; name another folder with \
                     GRADER_HISTORY"
                )),
            }
        }
        Err(stop) => Lacking(stop.message),
    }
}
