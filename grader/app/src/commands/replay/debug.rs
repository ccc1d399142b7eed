//! Implements `grader replay --debug`, which repeats a run under gdb or Python's pdb.
//!
//! The judge runs outside the debugger. It waits for the server that is currently running, so
//! simulated time does not advance at a breakpoint. The run and the debugger communicate through
//! files in a folder. See [`protocol::debugging`].

use std::ffi::OsStr;
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{fs, thread};

use confine::{Mode, Sandbox, children};
use protocol::debugging::{MARKER, WAITING};
use protocol::{Clock, Request};
use runner::{Allowance, CancelToken, Ending, Program, RunResult, run_once};
use rustix::termios::{OptionalActions, tcgetattr, tcsetattr};

use crate::build::sources::Sources;
use crate::build::{Harness, compiler};
use crate::exit::{MACHINE, Result, Stop, UNDETERMINED};
use crate::machine;
use crate::plan::BaseConfig;
use crate::plan::command::ServerSpec;
use crate::plan::submission::Source;
use crate::session::PlannedTest;
use crate::signals::Interrupt;
use crate::terminal;

/// Interval at which the state of the run and of the debugger is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Name of the marker file that the gdb script creates when the run has finished.
const RUN_ENDED_FILE: &str = "ended";
/// Name of the marker file that is created when the user quits pdb.
const USER_QUIT_FILE: &str = "quit";

const GDB_HINT: &str = "gdb has paused the run at its start. Set a breakpoint, then type \
                        `continue`.\nTo stop in every server:\n  break FILE.rs:88\nTo stop only in \
                        server 2, after 1.5 s:\n  break FILE.rs:88 if $server() == 2 && $time() > \
                        1.5\nAt a breakpoint, try `bt`, `info locals`, `print x`, `next` and \
                        `quit`.\ngdb also pauses the run when your code panics, or when you press \
                        Ctrl-C.\n";

const PDB_HINT: &str = "pdb pauses the run at each `breakpoint()` in your code, and at an \
                        uncaught\nexception. To pause only in server 2, after 1.5 s, add this line \
                        to your code:\n  if self.me == 2 and self.now > 1500: breakpoint()\nAt a \
                        breakpoint, try `where`, `p x`, `next` and `continue`.\nTo end the run, \
                        type `quit` or press Ctrl-C.\n";

/// The debugger for the submission's language: gdb for Rust, or pdb for Python.
pub(super) enum Debugger {
    Gdb {
        /// Path of the toolchain's `rust-gdb`, or just `gdb` if the toolchain has no `rust-gdb`.
        program: PathBuf,
        /// The name of the submission's crate.
        crate_name: String,
    },
    Pdb,
}

impl Debugger {
    /// Chooses the debugger for the submission `source`.
    ///
    /// # Errors
    /// Fails if the language has no supported debugger, the sandbox is required, there is no
    /// terminal, or gdb is not installed.
    pub(super) fn for_submission(source: &Source, base: &BaseConfig) -> Result<Self> {
        if source.package().is_none() && !source.servers().is_some_and(is_python) {
            let message = "`--debug` works only with source code in Rust or Python. Use `--log` \
                           instead to see the output of your code";
            return Err(Stop::usage(message));
        }
        if base.sandbox.mode() == Mode::Require {
            return Err(Stop::usage(
                "`--debug` runs the code outside the sandbox, but the sandbox is set to `require`. \
                 If you trust the code, add `--sandbox auto`",
            ));
        }
        if !io::stdin().is_terminal() || !io::stdout().is_terminal() {
            return Err(Stop::usage(
                "`--debug` needs an interactive terminal. Run the command in a terminal, without a \
                 pipe or a redirection such as `>`",
            ));
        }
        let Some(package) = source.package() else { return Ok(Self::Pdb) };
        let mut trial = Command::new("gdb");
        trial.args(["-nx", "-batch", "-ex", "python pass"]).stdin(Stdio::null());
        if !trial.output().is_ok_and(|output| output.status.success()) {
            let message = "`--debug` needs gdb with Python support. Install gdb with `sudo apt-get \
                           install gdb`";
            return Err(Stop::new(MACHINE, message));
        }
        let rust_gdb = compiler::find(&base.toolkit()?)?.tool("rust-gdb");
        let program = if rust_gdb.is_file() { rust_gdb } else { "gdb".into() };
        // Ignore an error in reading the sources, because the build reports it later.
        let sources = Sources::read(&package.path).ok();
        let crate_name = sources.map_or_default(|sources| sources.manifest.crate_name);
        Ok(Self::Gdb { program, crate_name })
    }

    /// Rejects a test whose clock would keep running at a breakpoint. For any other test, warns
    /// that the code of `source` will run outside the sandbox.
    pub(super) fn check_debuggable(test: &PlannedTest, source: &Source) -> Result<()> {
        if test.clock == Clock::Sim && !test.allowance.processes {
            let path = source.path().display();
            terminal::warn(&format!(
                "`--debug` runs the code in `{path}` outside the sandbox, with all the permissions \
                 of your user account"
            ));
            return Ok(());
        }
        let reason = if test.clock == Clock::Sim {
            "`--debug` does not support tests that start the submission's processes themselves"
        } else {
            "`--debug` needs the simulated clock, because the real clock keeps running at a \
             breakpoint"
        };
        Err(Stop::usage(format!(
            "{reason}. Use `--vlevel 2` instead to see the submission's own log"
        )))
    }

    /// Performs the run of `request` while the debugger controls the terminal. `rebuilt` contains
    /// the programs that were built for debugging.
    ///
    /// # Errors
    /// Fails if the debugger cannot start, or if the user quits it before the run has finished.
    pub(super) fn run(
        &self,
        RunSpec { program, request, allowance }: RunSpec<'_>,
        rebuilt: &Harness,
        interrupt: &Interrupt,
    ) -> Result<RunResult> {
        let start_error = |error: io::Error| machine::fault("cannot start the debugger", error);
        let folder = tempfile::Builder::new().prefix("debugger-").tempdir().map_err(start_error)?;
        let folder = folder.path();
        let mut program = debuggable_program(program, rebuilt, folder);
        if let Self::Pdb = self {
            let hooks = include_str!("debug/sitecustomize.py");
            fs::write(folder.join("sitecustomize.py"), hooks).map_err(start_error)?;
            program.env.push(("PYTHONPATH".into(), folder.into()));
            terminal::tell(PDB_HINT);
        }
        let allowance = Allowance { wall: Duration::MAX, cpu: None, ..allowance.clone() };
        let cancel = CancelToken::new().map_err(start_error)?;
        let (gdb_result, result) = thread::scope(|scope| {
            let run = scope.spawn(|| run_once(&program, request, &allowance, &cancel));
            let is_over = || run.is_finished() || interrupt.signal().is_some();
            wait_until(|| {
                is_over() || [WAITING, USER_QUIT_FILE].iter().any(|file| folder.join(file).exists())
            });
            let mut gdb_result = Ok(());
            if let Some(gdb) = self.gdb_command(folder).filter(|_| !is_over()) {
                gdb_result = gdb.and_then(|gdb| run_gdb(gdb, folder, interrupt));
                wait_until(|| is_over() || !folder.join(RUN_ENDED_FILE).exists());
            }
            cancel.cancel();
            (gdb_result, run.join().expect("a run does not panic"))
        });
        if interrupt.signal().is_some() {
            return Err(interrupt.stop());
        }
        gdb_result.map_err(start_error)?;
        let has_run_gdb = matches!(self, Self::Gdb { .. }) && folder.join(GDB_SCRIPT_FILE).exists();
        if result.ending == Ending::Cancelled
            || (has_run_gdb && !folder.join(RUN_ENDED_FILE).exists())
        {
            return Err(Stop::new(
                UNDETERMINED,
                "the run has no result, because you quit the debugger before the run finished",
            ));
        }
        Ok(result)
    }

    /// Writes the gdb scripts to `folder`, and returns the command that attaches gdb to the waiting
    /// run. Returns `None` if the debugger is not gdb.
    fn gdb_command(&self, folder: &Path) -> Option<io::Result<Command>> {
        let Self::Gdb { program, crate_name } = self else { return None };
        let mut gdb = Command::new(program);
        // Do not load a local `.gdbinit`, because the current folder may be untrusted. Also disable
        // debuginfod, so that gdb does not ask whether to download symbols.
        gdb.args(["-q", "-iex", "set auto-load local-gdbinit off"]).env_remove("DEBUGINFOD_URLS");
        gdb.arg("-x")
            .arg(folder.join(GDB_SCRIPT_FILE))
            .env(MARKER, folder)
            .env("LAB_CRATE", crate_name);
        gdb.args([
            "-iex",
            &format!("python import os, sys; sys.path.append(os.environ['{MARKER}'])"),
        ]);
        let files = [
            ("gdb_values.py", include_str!("debug/gdb_values.py")),
            (GDB_SCRIPT_FILE, include_str!("debug/gdb_script.py")),
        ];
        Some(
            files
                .iter()
                .try_for_each(|(name, text)| fs::write(folder.join(name), text))
                .map(|()| gdb),
        )
    }
}

/// File name of the gdb script in the folder that the run and the debugger share.
const GDB_SCRIPT_FILE: &str = "gdb_script.py";

/// The program, request and resource limits of a run, as used by a normal replay.
#[derive(Clone, Copy)]
pub(super) struct RunSpec<'a> {
    pub(super) program: &'a Program,
    pub(super) request: &'a Request,
    pub(super) allowance: &'a Allowance,
}

/// Returns whether `servers` appear to be written in Python. This is true if their command mentions
/// Python or a `.py` file, or if they have no build command and their folder contains a `.py` file.
pub(super) fn is_python(servers: &ServerSpec) -> bool {
    let is_source = |path: &Path| path.extension() == Some(OsStr::new("py"));
    let mut files = fs::read_dir(&servers.folder).into_iter().flatten().flatten();
    let mut words = servers.command.split_whitespace();
    words.any(|word| word.contains("python") || is_source(word.as_ref()))
        || (servers.build.is_none() && files.any(|file| is_source(&file.path())))
}

/// Returns a copy of `program` that runs the `rebuilt` executables without a sandbox. The run
/// communicates with the debugger through files in `folder`.
fn debuggable_program(program: &Program, rebuilt: &Harness, folder: &Path) -> Program {
    let mut program = Program { sandbox: Some(Sandbox::off()), ..program.clone() };
    program.fork_servers = runner::fork_server::ForkServers::default();
    program.workers = None;
    program.env.push((MARKER.into(), folder.into()));
    program.path.clone_from(&rebuilt.program.path);
    program.linked_judge.clone_from(&rebuilt.program.linked_judge);
    program.command.clone_from(&rebuilt.program.command);
    if let Some(judge) = &mut program.judge {
        // Fork the server processes instead of executing each one separately. The submission's code
        // must already be loaded in the process that gdb attaches to.
        judge.anew = false;
    }
    program
}

/// Runs `gdb` in the foreground until it exits. Ctrl-C is left to gdb. If `grader` receives another
/// termination signal, it kills gdb.
fn run_gdb(mut gdb: Command, folder: &Path, interrupt: &Interrupt) -> io::Result<()> {
    terminal::tell(GDB_HINT);
    let modes = tcgetattr(io::stdin())?;
    interrupt.without_ctrl_c(|| {
        let mut gdb = children::spawn(&mut gdb)?;
        wait_until(|| interrupt.signal().is_some() || !matches!(gdb.try_wait(), Ok(None)));
        if gdb.try_wait()?.is_none() {
            gdb.kill()?;
        }
        gdb.wait()
    })?;
    // Restore the terminal modes, because a killed gdb leaves echo turned off. Ignore an error,
    // which occurs if the terminal has been closed.
    let _ = tcsetattr(io::stdin(), OptionalActions::Now, &modes);
    if folder.join(WAITING).exists() && interrupt.signal().is_none() {
        return Err(io::Error::other(
            "gdb could not attach to the test process. If you work in a container, start the \
             container with `--cap-add SYS_PTRACE`",
        ));
    }
    Ok(())
}

fn wait_until(mut is_done: impl FnMut() -> bool) {
    while !is_done() {
        thread::sleep(POLL_INTERVAL);
    }
}
