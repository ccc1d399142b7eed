//! The commands. Each file reads as its data flow.

mod audit;
mod bench;
mod check;
mod class;
mod cluster;
mod compare;
mod docs;
mod doctor;
mod explore;
mod go;
mod history;
mod linearizable;
mod link;
mod list;
mod merge;
mod new;
mod next_step;
mod replay;
mod report;
mod run;
mod setup;
mod shell;
mod test_program;
mod toolkit;
mod watch;

use crate::cli::{Cli, Command, GoCommand, MergeArgs, RunArgs};
use crate::exit::Result;
use crate::machine;
use crate::plan::Base;
use crate::settings::Unnamed;
use crate::terminal;

/// Does what was typed; the exit code.
pub(crate) fn carry_out(mut cli: Cli) -> Result<u8> {
    terminal::set_colors(cli.global.color.unwrap_or_default());
    match &cli.command {
        Command::Completions(args) => return shell::completions(args),
        Command::Man(args) => return shell::man(args),
        Command::Linearizable(args) => return linearizable::linearizable(args),
        _ => {}
    }
    if does_work(&cli.command) {
        machine::check()?;
    }
    if let Command::Replay(args) = &mut cli.command {
        replay::leave_out_foreign_paths(args, &mut cli.global)?;
    }
    let base = Base::new(&cli.global, unnamed_settings(&cli.command))?;
    if let (None, Some(color)) = (cli.global.color, base.settings.color) {
        terminal::set_colors(color);
    }
    match cli.command {
        Command::Run(args) => run::run(args, base),
        Command::Class(args) => class::class(args, base),
        Command::List(args) => list::list(args, base),
        Command::Check(args) => check::check(&args, &base),
        Command::Explore(args) => explore::explore(args, &base),
        Command::Replay(args) => replay::replay(args, base),
        Command::Merge(args) => merge::merge(args, &base),
        Command::Cluster(args) => cluster::cluster(args, &base),
        Command::Compare(args) => compare::compare(args, &base),
        Command::History(args) => history::history(args, &base),
        Command::Show(args) => history::show(args, &base),
        Command::Report(args) => report::report(args, &base),
        Command::Bench(args) => bench::bench(args, &base),
        Command::Audit(args) => audit::audit(args, &base),
        Command::New(args) => new::new(args, &base),
        Command::Setup(args) => setup::setup(args, &base),
        Command::Link(args) => link::link(&args, &base),
        Command::Watch(args) => watch::watch(&args, &base),
        Command::Docs(args) => docs::docs(&args, &base),
        Command::TestProgram(args) => test_program::test_program(&args, base),
        Command::Toolkit(command) => toolkit::toolkit(&command, &base),
        Command::Doctor(args) => doctor::doctor(&args, &base),
        Command::Go(GoCommand::Install { version }) => go::install(&version),
        Command::Go(GoCommand::Gradescope(args)) => go::gradescope(&args, &base),
        Command::Completions(_) | Command::Man(_) | Command::Linearizable(_) => {
            unreachable!("they need no settings")
        }
    }
}

/// Whether the command builds and runs submissions. `run` looks at the machine itself, since others
/// wait for its result.
fn does_work(command: &Command) -> bool {
    use Command::{Audit, Bench, Check, Class, Explore, List, Replay};
    let is_one = matches!(command, Class(_) | List(_) | Explore(_) | Replay(_) | Bench(_));
    is_one || matches!(command, Audit(_) | Check(_))
}

/// The settings files that count although nobody named them. A service that runs on every push sets
/// `CI`, and whoever pushes has written all that lies there.
fn unnamed_settings(command: &Command) -> Unnamed {
    match command {
        Command::Class(_) => Unnamed::OfJudges,
        _ if protocol::is_ci() => Unnamed::None,
        Command::Run(RunArgs { outputs, .. }) | Command::Merge(MergeArgs { outputs, .. })
            if outputs.are_for_a_platform() =>
        {
            Unnamed::OfJudges
        }
        _ => Unnamed::All,
    }
}
