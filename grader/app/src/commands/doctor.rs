//! Implements `grader doctor`, which checks that the machine has everything that grading needs.

mod scope;

use std::fmt::Write;
use std::path::Path;
use std::process::Command;

use anstyle::{AnsiColor, Style};
use anyhow::ensure;
use confine::{Mode, children};
use grader_base::cache::{self, Cache};
use grader_go::build::toolchain;
use protocol::{Clock, harmless};
use reports::units::plural;
use rustix::fs::{Access, access, statvfs};

use crate::build::artifacts::BuildFor;
use crate::build::builder::RustBuilder;
use crate::build::{self, compiler, features, packaged, trial};
use crate::cli::{self, DoctorArgs};
use crate::exit::{MACHINE, PASSED, Result, Stop};
use crate::language;
use crate::machine;
use crate::plan::BaseConfig;
use crate::plan::jobs::Jobs;
use crate::session::metadata;
use crate::signals::Interrupt;
use crate::terminal::Screen;
use scope::{CheckScope, Requirement, SubmissionKind};

/// The result of checking one requirement, such as the compiler or the disk space. Each variant
/// contains the message for the user.
enum CheckOutcome {
    /// The requirement is met.
    Satisfied(String),
    /// The requirement is not met, but grading works without it.
    Degraded(String),
    /// The requirement is not met, and grading does not work without it.
    Missing(String),
    /// The check was skipped, because compiling the toolkit would take minutes, and the user may
    /// not need this kind of submission.
    Skipped(String),
}

use CheckOutcome::{Degraded, Missing, Satisfied, Skipped};

/// Checks each requirement of grading, and prints how to fix the unmet requirements. Returns the
/// exit code `MACHINE` if grading is impossible.
pub(crate) fn diagnose_machine(args: &DoctorArgs, base: &BaseConfig) -> Result<u8> {
    let interrupt = Interrupt::listen()?;
    let mut code = PASSED;
    // Print each result immediately, because building the sample submissions takes some time.
    let mut show = |label: &str, outcome: CheckOutcome| {
        if interrupt.signal().is_some() {
            return Err(interrupt.stop());
        }
        if matches!(outcome, Missing(_)) {
            code = MACHINE;
        }
        Screen::Stdout.print(&format_outcome(label, &outcome))
    };
    let jobs = Jobs::new(base.settings.jobs)?.max_parallel_simulated();
    show("machine", check_resource_limits(jobs))?;
    show("command", check_grader_binary())?;
    show("toolkit", check_toolkit(base))?;
    let scope = CheckScope::new(&args.languages, &base.settings);
    show("language", Satisfied(scope.describe()))?;
    let rust_need = scope.requirement_for(SubmissionKind::Rust);
    let is_packaged =
        build::with_builder(BuildFor::Submissions(&[]), base, &interrupt, |builder| {
            Ok(builder.artifacts.is_packaged())
        });
    let compiles_judge = !is_packaged.unwrap_or(false) && !scope.is_only_go_test();
    if rust_need != Requirement::Unused || compiles_judge {
        for (label, outcome) in [("compiler", check_compiler(base)), ("linker", check_linker())] {
            match outcome {
                Missing(reason) if rust_need != Requirement::Required && !compiles_judge => {
                    show(label, Degraded(format!("needed only for labs in Rust: {reason}")))?;
                }
                outcome => show(label, outcome)?,
            }
        }
    }
    if rust_need != Requirement::Unused {
        show("style", check_style_tools(base))?;
    }
    show("disk", check_disk(base))?;
    if let Ok(toolkit) = base.toolkit() {
        show("cache", describe_cache(&base.cache(&toolkit)))?;
    }
    show("sandbox", check_sandbox(base))?;
    if scope.requirement_for(SubmissionKind::GoTest) != Requirement::Unused {
        show("network", check_network(base))?;
    }
    show("clock", check_determinism())?;
    show("history", check_history(base))?;
    let servers = language::all()
        .iter()
        .map(|language| (language.name, SubmissionKind::Servers(language.name)));
    for (name, kind) in [("rust", SubmissionKind::Rust)].into_iter().chain(servers) {
        let need = scope.requirement_for(kind);
        if need == Requirement::Unused {
            continue;
        }
        let wanted_features =
            if kind == SubmissionKind::Rust { [].into() } else { features::for_raft_servers() };
        let trial_result = build::with_builder(
            BuildFor::OneSubmission(&wanted_features),
            base,
            &interrupt,
            |builder| run_trial(kind, need, &scope, builder),
        );
        if let Some(outcome) = trial_result.unwrap_or_else(|stop| Some(Missing(stop.message))) {
            show(name, outcome)?;
        }
    }
    let need = scope.requirement_for(SubmissionKind::GoTest);
    if need != Requirement::Unused {
        show("go test", check_go_lab(base, jobs, need == Requirement::Required, &interrupt))?;
    }
    Ok(code)
}

/// Builds and runs a known-good submission of the given `kind` (a Rust package or JSON-lines
/// servers). If `need` is not `Required` and the slow first build of the toolkit would be
/// necessary, the check is skipped.
///
/// Returns `None` if this kind of submission is irrelevant on this machine.
fn run_trial(
    kind: SubmissionKind,
    need: Requirement,
    scope: &CheckScope,
    builder: &RustBuilder<'_>,
) -> Result<Option<CheckOutcome>> {
    let artifacts = builder.artifacts;
    let language =
        language::all().iter().find(|language| kind == SubmissionKind::Servers(language.name));
    let is_required = need == Requirement::Required;
    let has_judge = language.is_some() && artifacts.is_packaged();
    if !is_required && !has_judge {
        // If the judge is prebuilt and there is no Rust compiler, assume that the user works in
        // another language.
        let has_no_rust = artifacts.is_packaged() && compiler::find(builder.toolkit).is_err();
        if has_no_rust || scope.is_only_go_test() {
            return Ok(None);
        }
        if !artifacts.has_libraries() {
            let remedy = match language {
                Some(language) if language.name == "go" => {
                    "`grader doctor` in the folder of a Go submission that has a `node.toml`".into()
                }
                Some(language) => format!("`grader doctor {}`", language.name),
                None => "`grader doctor rust`".to_owned(),
            };
            return Ok(Some(Skipped(format!(
                "this check needs a build that takes several minutes. To include the check, run \
                 {remedy}"
            ))));
        }
    }
    Ok(Some(if let Some(language) = language {
        trial_outcome(trial::check_language(language, builder), is_required)
    } else {
        artifacts.node_side()?;
        trial_outcome(trial::check_rust(builder), true)
    }))
}

fn format_outcome(label: &str, outcome: &CheckOutcome) -> String {
    let (color, mark, text) = match outcome {
        Satisfied(text) => (AnsiColor::Green, "ok", text),
        Degraded(text) => (AnsiColor::Yellow, "lacking", text),
        Missing(text) => (AnsiColor::Red, "missing", text),
        Skipped(text) => (AnsiColor::Yellow, "skipped", text),
    };
    let style = Style::new().fg_color(Some(color.into()));
    let mut line = String::new();
    // Writing to a string cannot fail.
    let _ = writeln!(line, "{style}{mark:7}{style:#}  {label:8}  {text}");
    line
}

/// Converts the result of a mandatory check to a `CheckOutcome`. An error becomes `Missing`.
fn required_outcome(result: Result<String>) -> CheckOutcome {
    result.map_or_else(|Stop { message, .. }| Missing(message), Satisfied)
}

fn check_resource_limits(jobs: usize) -> CheckOutcome {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let result = machine::check().and_then(|()| machine::check_jobs(jobs));
    required_outcome(
        result.map(|()| {
            format!("{cores} CPU cores, and the system's resource limits are high enough")
        }),
    )
}

fn check_grader_binary() -> CheckOutcome {
    if cli::is_optimized() {
        return Satisfied(format!("grader {}, optimized", cli::version()));
    }
    Degraded(format!(
        "grader {} was built without optimization, so grading a class or a Go lab is slow. Use the \
         `grader` from the release archive, or build `grader` from a git clone with `--release` or \
         `cargo install`",
        cli::version()
    ))
}

fn check_toolkit(base: &BaseConfig) -> CheckOutcome {
    required_outcome(base.toolkit().map(|toolkit| toolkit.root().display().to_string()))
}

fn check_compiler(base: &BaseConfig) -> CheckOutcome {
    required_outcome(base.toolkit().and_then(|toolkit| {
        let compiler = compiler::find(&toolkit)?;
        compiler.check_version()?;
        let advice =
            packaged::crates::compiler_switch_hint(&compiler).map(|advice| format!("; {advice}"));
        Ok(compiler.version()? + &advice.unwrap_or_default())
    }))
}

fn check_linker() -> CheckOutcome {
    required_outcome(
        read_version(Command::new("cc"))
            .map_err(|reason| machine::fault("linker `cc` not found", reason)),
    )
}

/// Checks that rustfmt and clippy are installed. The `style` suite runs these tools on a
/// submission's sources.
fn check_style_tools(base: &BaseConfig) -> CheckOutcome {
    let Ok(compiler) = base.toolkit().and_then(|toolkit| compiler::find(&toolkit)) else {
        return Degraded(
            "rustfmt and clippy are not available, because no Rust compiler was found".to_owned(),
        );
    };
    let tools = ["rustfmt", "clippy-driver"];
    let missing_tool =
        tools.iter().find(|tool| read_version(Command::new(compiler.tool(tool))).is_err());
    match missing_tool {
        None => Satisfied("rustfmt and clippy are installed".to_owned()),
        Some(tool) => Degraded(format!(
            "cannot run `{tool}`, which the suite `style` needs. Install the tool with `rustup \
             component add rustfmt clippy`"
        )),
    }
}

/// Converts `trial`, the result of building and running a known-good submission, to a
/// `CheckOutcome`. A failure becomes `Missing` if `is_needed` is true, and `Degraded` otherwise.
fn trial_outcome(trial: Result<()>, is_needed: bool) -> CheckOutcome {
    match trial {
        Ok(()) => Satisfied("a known-good submission builds and runs".to_owned()),
        Err(stop) if is_needed => Missing(stop.message),
        Err(stop) => Degraded(stop.message),
    }
}

/// Checks the toolchain for Go labs by building and running a known-good submission.
fn check_go_lab(
    base: &BaseConfig,
    jobs: usize,
    is_needed: bool,
    interrupt: &Interrupt,
) -> CheckOutcome {
    let clock = base.settings.clock.unwrap_or(Clock::Sim);
    let trial = base.go_builder(false, interrupt, true).and_then(|go| go.trial_with(clock, jobs));
    match (trial_outcome(trial, is_needed), toolchain::found(&base.settings.go)) {
        (Satisfied(message), Ok(toolchain)) => Satisfied(format!("{message}, with {toolchain}")),
        (outcome, _) => outcome,
    }
}

/// Runs `program --version`, and returns the first line of its output.
fn read_version(mut program: Command) -> anyhow::Result<String> {
    let output = program.arg("--version").output()?;
    ensure!(
        output.status.success(),
        "running the program with `--version` failed ({})",
        output.status
    );
    let stdout = String::from_utf8_lossy(&output.stdout);
    Ok(harmless::line(stdout.lines().next().unwrap_or_default()))
}

/// Recommended free disk space, in bytes, for the libraries, programs and logs of a course.
const RECOMMENDED_FREE_BYTES: u64 = 4 << 30;

fn check_disk(base: &BaseConfig) -> CheckOutcome {
    let target =
        base.toolkit().map_or_else(|_| std::env::temp_dir(), |toolkit| toolkit.target_dir());
    let folder = nearest_existing_folder(&target);
    if let Err(stop) = cache::check() {
        return Missing(stop.message);
    }
    let Ok(stats) = statvfs(folder) else {
        return Degraded(format!("cannot determine the free disk space in `{}`", folder.display()));
    };
    let free = stats.f_bavail.saturating_mul(stats.f_frsize);
    let text =
        format!("{} GiB of disk space is free for builds in `{}`", free >> 30, target.display());
    if free < RECOMMENDED_FREE_BYTES {
        Degraded(format!("{text}, but a course needs about 4 GiB. Free some disk space"))
    } else {
        Satisfied(text)
    }
}

fn describe_cache(cache: &Cache) -> CheckOutcome {
    // Use decimal units, as the default limit does.
    let [size, limit] =
        [cache.size(), cache.limit].map(|bytes| bytes.saturating_add(500_000) / 1_000_000);
    let folder = cache.folder();
    Satisfied(format!(
        "{size} MB are used in `{}`. The limit is {limit} MB (--cache-size)",
        folder.display()
    ))
}

/// Returns `folder` if it exists, and otherwise its nearest existing ancestor.
fn nearest_existing_folder(folder: &Path) -> &Path {
    folder.ancestors().find(|folder| folder.exists()).unwrap_or(folder)
}

fn check_sandbox(base: &BaseConfig) -> CheckOutcome {
    // Adopt orphaned processes, as a grading session does. The error is ignored here, because the
    // list of sandbox protections shows whether adoption works.
    let _ = children::adopt_orphans();
    let sandbox = metadata::sandbox_info(&base.sandbox, false);
    if sandbox.is_whole() {
        return Satisfied(sandbox.words());
    }
    Degraded(format!(
        "{}. See `docs/trust.md` for the requirements of each sandbox protection",
        sandbox.words()
    ))
}

fn check_network(base: &BaseConfig) -> CheckOutcome {
    let Err(reason) = base.sandbox.own_network() else {
        return Satisfied("each run of a Go lab can get its own private network".to_owned());
    };
    let consequence = match base.sandbox.mode() {
        Mode::Require => {
            "Go labs that use TCP or UDP cannot run, because the sandbox mode is `require`"
        }
        Mode::Auto | Mode::Off => {
            "Go labs that use TCP or UDP will use this machine's network, so their tests run one \
             at a time. `grader class` grades such a lab only with `--sandbox auto`"
        }
    };
    Degraded(format!("{reason}. {consequence}"))
}

fn check_determinism() -> CheckOutcome {
    match runner::addresses::disable_randomization() {
        Ok(()) => Satisfied("runs on the simulated clock can be replayed exactly".to_owned()),
        Err(reason) => Degraded(format!(
            "{reason}. A replay may differ from the original run if a hash value depends on memory \
             addresses. In Docker, start the container with `--security-opt seccomp=unconfined`"
        )),
    }
}

fn check_history(base: &BaseConfig) -> CheckOutcome {
    match base.history() {
        Ok(store) => {
            let (sessions, folder) = (store.entries().len(), store.folder());
            let text =
                format!("{} stored in `{}`", plural(sessions as u64, "session"), folder.display());
            match access(nearest_existing_folder(folder), Access::WRITE_OK) {
                Ok(()) => Satisfied(text),
                Err(error) => Degraded(format!(
                    "{text}, but new sessions cannot be saved there: {error}. Set GRADER_HISTORY \
                     to a writable folder"
                )),
            }
        }
        Err(stop) => Degraded(stop.message),
    }
}
