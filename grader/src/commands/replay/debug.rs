//! `grader replay --debug`: makes a run once more, and lets gdb or Python's pdb stop it.
//!
//! The judge stays outside the debugger. It waits for whichever server has the turn, so simulated
//! time stands still. The run and its debugger meet in a folder: see [`protocol::debugging`].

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
use crate::plan::Base;
use crate::plan::command::Servers;
use crate::plan::submission::Source;
use crate::session::PlannedTest;
use crate::signals::Interrupt;
use crate::terminal;

/// Time between two looks at the run and its debugger.
const LOOK: Duration = Duration::from_millis(20);

/// The file by which gdb's script says that the run is over.
const ENDED: &str = "ended";
/// The file by which pdb says that its user has quit.
const QUIT: &str = "quit";

const GDB_HINT: &str = "\
gdb holds the run at its start. Set a breakpoint, then type `continue`:
  break FILE.rs:88                                      in every server
  break FILE.rs:88 if $server() == 2 && $time() > 1.5   in one, after 1.5 s
Then try `bt`, `info locals`, `print x`, `next` and `quit`. A panic stops the
run by itself, and so does Ctrl-C.
";

const PDB_HINT: &str = "\
The run stops at each breakpoint() in your code, and at an exception:
  if self.me == 2 and self.now > 1500: breakpoint()     one server, after 1.5 s
Then try `where`, `p x`, `next` and `continue`. `quit` or Ctrl-C ends the run.
";

/// The debugger for a submission's language.
pub(super) enum Debugger {
    Gdb {
        /// The toolchain's `rust-gdb`, or else `gdb`.
        program: PathBuf,
        /// The name of the submission's crate.
        crate_name: String,
    },
    Pdb,
}

impl Debugger {
    /// Chooses the debugger for `source`.
    ///
    /// # Errors
    /// When there is none for it, or it cannot be used here.
    pub(super) fn of(source: &Source, base: &Base) -> Result<Self> {
        if source.package().is_none() && !source.servers().is_some_and(is_python) {
            let why =
                "--debug is only for sources in Rust and Python; --log shows what yours print";
            return Err(Stop::usage(why));
        }
        if base.sandbox.mode() == Mode::Require {
            return Err(Stop::usage(
                "--debug runs code outside the sandbox, which is required here; if you trust \
                 the code, add --sandbox auto",
            ));
        }
        if !io::stdin().is_terminal() || !io::stdout().is_terminal() {
            return Err(Stop::usage("--debug needs a terminal; type it without a pipe or `>`"));
        }
        let Some(package) = source.package() else { return Ok(Self::Pdb) };
        let mut trial = Command::new("gdb");
        trial.args(["-nx", "-batch", "-ex", "python pass"]).stdin(Stdio::null());
        if !trial.output().is_ok_and(|tried| tried.status.success()) {
            let why = "--debug needs gdb with its Python; install it: sudo apt-get install gdb";
            return Err(Stop::new(MACHINE, why));
        }
        let for_rust = compiler::find(&base.toolkit()?)?.tool("rust-gdb");
        let program = if for_rust.is_file() { for_rust } else { "gdb".into() };
        // If they cannot be read, the build says why.
        let sources = Sources::read(&package.path).ok();
        let crate_name = sources.map(|sources| sources.manifest.crate_name).unwrap_or_default();
        Ok(Self::Gdb { program, crate_name })
    }

    /// Refuses a test whose time would go on during a stop. Else warns that `source` is trusted.
    pub(super) fn check(test: &PlannedTest, source: &Source) -> Result<()> {
        if test.clock == Clock::Sim && !test.allowance.processes {
            let path = source.path().display();
            terminal::warn(&format!("--debug runs the code in {path} outside the sandbox, as you"));
            return Ok(());
        }
        Err(Stop::usage(
            "--debug needs the simulated clock, since the real one goes on at a breakpoint; \
             --vlevel 2 shows the submission's own log",
        ))
    }

    /// Makes the run of `request` with the terminal in the debugger's hands. `rebuilt` has the
    /// programs that were built for the debugger.
    ///
    /// # Errors
    /// When the debugger cannot start, or its user leaves before the run has ended.
    pub(super) fn run(
        &self,
        Run { program, request, allowance }: Run<'_>,
        rebuilt: &Harness,
        interrupt: &Interrupt,
    ) -> Result<RunResult> {
        let failed = |error: io::Error| machine::fault("cannot start the debugger", error);
        let folder = tempfile::Builder::new().prefix("debugger-").tempdir().map_err(failed)?;
        let folder = folder.path();
        let mut program = unconfined(program, rebuilt, folder);
        if let Self::Pdb = self {
            let hooks = include_str!("debug/sitecustomize.py");
            fs::write(folder.join("sitecustomize.py"), hooks).map_err(failed)?;
            program.env.push(("PYTHONPATH".into(), folder.into()));
            terminal::tell(PDB_HINT);
        }
        let allowance = Allowance { wall: Duration::MAX, cpu: None, ..allowance.clone() };
        let cancel = CancelToken::new().map_err(failed)?;
        let (attended, result) = thread::scope(|scope| {
            let run = scope.spawn(|| run_once(&program, request, &allowance, &cancel));
            let is_over = || run.is_finished() || interrupt.signal().is_some();
            wait_until(|| is_over() || [WAITING, QUIT].iter().any(|it| folder.join(it).exists()));
            let mut attended = Ok(());
            if let Some(gdb) = self.gdb(folder).filter(|_| !is_over()) {
                attended = gdb.and_then(|gdb| attend(gdb, folder, interrupt));
                wait_until(|| is_over() || !folder.join(ENDED).exists());
            }
            cancel.cancel();
            (attended, run.join().expect("a run does not panic"))
        });
        if interrupt.signal().is_some() {
            return Err(interrupt.stop());
        }
        attended.map_err(failed)?;
        let has_left = matches!(self, Self::Gdb { .. }) && folder.join(SCRIPT).exists();
        if result.ending == Ending::Cancelled || (has_left && !folder.join(ENDED).exists()) {
            return Err(Stop::new(UNDETERMINED, "the debugger was left before the run had ended"));
        }
        Ok(result)
    }

    /// The command that attaches gdb to the run that waits in `folder`, if gdb is the debugger.
    fn gdb(&self, folder: &Path) -> Option<io::Result<Command>> {
        let Self::Gdb { program, crate_name } = self else { return None };
        let mut gdb = Command::new(program);
        // The folder may be a stranger's, and no symbol is worth a question about downloads.
        gdb.args(["-q", "-iex", "set auto-load local-gdbinit off"]).env_remove("DEBUGINFOD_URLS");
        gdb.arg("-x").arg(folder.join(SCRIPT)).env(MARKER, folder).env("LAB_CRATE", crate_name);
        gdb.args([
            "-iex",
            &format!("python import os, sys; sys.path.append(os.environ['{MARKER}'])"),
        ]);
        let files = [
            ("gdb_values.py", include_str!("debug/gdb_values.py")),
            (SCRIPT, include_str!("debug/gdb_script.py")),
        ];
        Some(
            files
                .iter()
                .try_for_each(|(name, text)| fs::write(folder.join(name), text))
                .map(|()| gdb),
        )
    }
}

/// The name of gdb's script in the folder.
const SCRIPT: &str = "gdb_script.py";

/// A run as an ordinary replay makes it.
#[derive(Clone, Copy)]
pub(super) struct Run<'a> {
    pub(super) program: &'a Program,
    pub(super) request: &'a Request,
    pub(super) allowance: &'a Allowance,
}

/// Whether the command of `servers` names Python or a file for it, or their folder has such a file.
pub(super) fn is_python(servers: &Servers) -> bool {
    let is_source = |path: &Path| path.extension() == Some(OsStr::new("py"));
    let mut files = fs::read_dir(&servers.folder).into_iter().flatten().flatten();
    let mut words = servers.command.split_whitespace();
    words.any(|word| word.contains("python") || is_source(word.as_ref()))
        || (servers.build.is_none() && files.any(|file| is_source(&file.path())))
}

/// `program` without a sandbox, for a debugger that it meets in `folder`.
fn unconfined(program: &Program, rebuilt: &Harness, folder: &Path) -> Program {
    let mut program = Program { sandbox: Some(Sandbox::off()), ..program.clone() };
    program.fork_servers = runner::fork_server::ForkServers::default();
    program.env.push((MARKER.into(), folder.into()));
    program.path.clone_from(&rebuilt.program.path);
    program.joined.clone_from(&rebuilt.program.joined);
    program.command.clone_from(&rebuilt.program.command);
    if let Some(judge) = &mut program.judge {
        // gdb needs the submission's code in the process that it attaches to.
        judge.anew = false;
    }
    program
}

/// Lets `gdb` have the terminal and its Ctrl-C until it ends, or until another signal ends us.
fn attend(mut gdb: Command, folder: &Path, interrupt: &Interrupt) -> io::Result<()> {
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
    // A gdb that was killed has left the terminal without echo. One that has hung up has no modes.
    let _ = tcsetattr(io::stdin(), OptionalActions::Now, &modes);
    if folder.join(WAITING).exists() && interrupt.signal().is_none() {
        return Err(io::Error::other("gdb did not attach; a container needs --cap-add SYS_PTRACE"));
    }
    Ok(())
}

fn wait_until(mut is_done: impl FnMut() -> bool) {
    while !is_done() {
        thread::sleep(LOOK);
    }
}
