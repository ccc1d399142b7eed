//! Implements the subcommands of `grader`. The main function in each module calls the steps of its
//! subcommand in order.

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

use std::ffi::OsString;

use crate::cli::{Cli, Command, CommandPaths, GoCommand, MergeArgs, RunArgs};
use crate::exit::Result;
use crate::machine;
use crate::outputs::destinations;
use crate::plan::BaseConfig;
use crate::settings::DiscoveredFiles;
use crate::terminal;

/// Runs the subcommand that `cli` specifies, and returns the exit code of the process.
pub(crate) fn run_command(mut cli: Cli) -> Result<u8> {
    terminal::set_colors(cli.global.color.unwrap_or_default());
    let discovered = allowed_implicit_settings(&cli.command);
    let clear_result = destinations::clear(&cli.paths, discovered);
    if matches!(&cli.command, Command::Run(args) if !args.tests.no_run) {
        run::shard_file::set_aside(&cli.paths)?;
    }
    clear_result?;
    match &cli.command {
        Command::Completions(args) => return shell::print_completions(args),
        Command::Man(args) => return shell::write_man_pages(args),
        Command::Linearizable(args) => return linearizable::check_history_file(args),
        _ => {}
    }
    if needs_machine_check(&cli.command) {
        machine::check()?;
    }
    if let Command::Replay(args) = &mut cli.command {
        replay::remove_foreign_paths(args, &mut cli.global)?;
    }
    let base = BaseConfig::new(&cli.global, discovered)?;
    if let (None, Some(color)) = (cli.global.color, base.settings.color) {
        terminal::set_colors(color);
    }
    match cli.command {
        Command::Run(args) => run::run_tests(args, &cli.paths, base),
        Command::Class(args) => class::grade_class(args, base),
        Command::List(args) => list::list_tests(args, base),
        Command::Check(args) => check::check_protocol(&args, &base),
        Command::Explore(args) => explore::run_exploration(args, &base),
        Command::Replay(args) => replay::replay_run(args, base),
        Command::Merge(args) => merge::merge_shards(args, &base),
        Command::Cluster(args) => cluster::write_cluster_jobs(args, &base),
        Command::Compare(args) => compare::compare_reports(args, &base),
        Command::History(args) => history::list_or_clear_sessions(args, &base),
        Command::Show(args) => history::show_session(args, &base),
        Command::Report(args) => report::show_report(args, &base),
        Command::Bench(args) => bench::run_benchmarks(args, &base),
        Command::Audit(args) => audit::run_audit(args, &base),
        Command::New(args) => new::create_project(args, &base),
        Command::Setup(args) => setup::set_up_project(args, &base),
        Command::Link(args) => link::link_to_toolkit(&args, &base),
        Command::Watch(args) => watch::watch_submission(&args, &cli.paths, &base),
        Command::Docs(args) => docs::build_docs(&args, &base),
        Command::TestProgram(args) => test_program::build_test_program(&args, base),
        Command::Toolkit(command) => toolkit::build_toolkit(&command, &base),
        Command::Doctor(args) => doctor::diagnose_machine(&args, &base),
        Command::Go(GoCommand::Install { version }) => go::install_go(&version),
        Command::Go(GoCommand::Gradescope(args)) => go::write_gradescope_zip(&args, &base),
        Command::Completions(_) | Command::Man(_) | Command::Linearizable(_) => {
            unreachable!("these commands are handled before the settings are loaded")
        }
    }
}

/// Removes the old reports that the invalid command line `words` was meant to replace.
pub(crate) fn clear_reports_of_invalid_line(words: &[OsString]) {
    let discovered = if protocol::is_ci() { DiscoveredFiles::None } else { DiscoveredFiles::All };
    let paths = CommandPaths::from_invalid_line(words);
    // Ignore errors, because the user must first correct the command line.
    let _ = destinations::clear(&paths, discovered);
    let _ = run::shard_file::set_aside(&paths);
}

/// Returns whether the machine's resource limits must be checked before `command`, because the
/// command builds and runs submissions.
///
/// `grader run` is excluded. That command does the check itself, so that it can write an error to
/// the output files that other programs wait for.
fn needs_machine_check(command: &Command) -> bool {
    use Command::{Audit, Bench, Check, Class, Explore, List, Replay};
    let runs_submissions =
        matches!(command, Class(_) | List(_) | Explore(_) | Replay(_) | Bench(_));
    runs_submissions || matches!(command, Audit(_) | Check(_))
}

/// Returns which settings files `command` may use if they were found automatically and not
/// specified by the user.
///
/// In a CI job (see [`protocol::is_ci`]), only `grader class` uses automatically found files. The
/// reason is that the author of the submission controls every file in the repository.
fn allowed_implicit_settings(command: &Command) -> DiscoveredFiles {
    use Command::{
        Check, Class, Cluster, Compare, Docs, Doctor, Explore, History, Link, List, Merge,
    };
    use Command::{Replay, Run, TestProgram, Toolkit, Watch};
    let needs_no_settings = matches!(
        command,
        Compare(_)
            | Docs(_)
            | Doctor(_)
            | History(_)
            | Link(_)
            | Toolkit(_)
            | Command::Go(GoCommand::Install { .. })
    );
    match command {
        Class(_) => DiscoveredFiles::OutsideSubmissions,
        // `cargo test` has already run the package's own code.
        TestProgram(_) => DiscoveredFiles::WithStarterCopy { may_add_code: true },
        _ if protocol::is_ci() && needs_no_settings => DiscoveredFiles::None,
        _ if protocol::is_ci() => DiscoveredFiles::Untrusted,
        Run(RunArgs { outputs, .. }) | Merge(MergeArgs { outputs, .. })
            if outputs.is_for_platform() =>
        {
            DiscoveredFiles::OutsideSubmissions
        }
        Run(_) | Watch(_) | Replay(_) | Explore(_) | List(_) | Check(_) | Cluster(_) => {
            DiscoveredFiles::WithStarterCopy { may_add_code: false }
        }
        _ => DiscoveredFiles::All,
    }
}

/// Disables address randomization, so that every run has the same memory addresses. Prints a
/// warning if the machine does not allow this.
fn fix_addresses() {
    if let Err(reason) = runner::addresses::disable_randomization() {
        terminal::warn(&format!(
            "{reason}. Runs with the same seed may differ if a hash value depends on memory \
             addresses"
        ));
    }
}
