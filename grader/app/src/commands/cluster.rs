//! Implements `grader cluster`, which generates the job files that split a command across several
//! machines.

mod progress;
mod submit;

use std::ffi::OsString;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use crate::cli::values::{Seed, TimeSpan};
use crate::cli::{
    self, AuditArgs, ClassArgs, Cli, ClusterArgs, ClusterService, Command, CommandLineParts,
    ExploreArgs, RunArgs,
};
use crate::exit::{PASSED, Result, Stop};
use crate::files::current_folder;
use crate::plan::{self, BaseConfig};
use crate::scaffold::cluster::{self, ShardedCommand};
use crate::scaffold::folder;
use crate::settings::DiscoveredFiles;
use crate::terminal::Screen;

/// Wall-clock time limit for a shard if the sharded command has no time limit.
const DEFAULT_SHARD_TIME: Duration = Duration::from_hours(1);

/// Extra wall-clock time that a shard gets beyond the command's time limit, so that it can finish
/// the current submission.
const SHARD_TIME_MARGIN: Duration = Duration::from_mins(15);

/// Writes the job files that run `args.command` in shards on several machines. With `--submit`,
/// also submits the jobs to Slurm and waits for them.
pub(crate) fn write_cluster_jobs(args: ClusterArgs, base: &BaseConfig) -> Result<u8> {
    let ClusterArgs { engine, command, shards, out, submit, global } = args;
    check_can_shard(engine, &command, shards)?;
    if submit && engine != ClusterService::Slurm {
        let message = "`--submit` works only with `slurm`. Without `--submit`, this command writes \
                       the job files and prints how to start the jobs";
        return Err(Stop::usage(message));
    }
    let line = ["grader".into()].into_iter().chain(global).chain(command);
    // Append `--shard` before parsing, so that the parser rejects options that conflict with it.
    let line: Vec<OsString> =
        line.chain(["--shard".into(), format!("1/{shards}").into()]).collect();
    let parse_result = cli::parse(&line).and_then(|cli| Ok((cli, CommandLineParts::parse(&line)?)));
    let (Cli { command, global, .. }, mut typed) = match parse_result {
        Ok(parsed) => parsed,
        Err(error) => return Ok(cli::report_parse_error(&error)),
    };
    if typed.output_paths.iter().any(|path| path == "-") {
        let message = "cluster jobs cannot write a report to this command's standard output. Pass \
                       a file name instead of `-`";
        return Err(Stop::usage(message));
    }
    let is_ci = matches!(engine, ClusterService::Github | ClusterService::Gitlab);
    // The command may have its own `--config`.
    let own_base = global.config.is_some().then(|| BaseConfig::new(&global, DiscoveredFiles::None));
    let has_hidden_tests = !own_base.transpose()?.as_ref().unwrap_or(base).hidden_tests.is_empty();
    if is_ci && matches!(command, Command::Run(_)) && has_hidden_tests && !global.show_hidden {
        return Err(Stop::usage(
            "the result files of the shards would reveal the hidden tests to everybody who can \
             read the CI jobs. If only the course staff can read them, add `--show-hidden`",
        ));
    }
    if !typed.global.iter().any(|word| word == "--config") {
        typed.global.extend(settings_option(engine, base)?);
    }
    let ShardedOptions { seed, input_path, time_limit } = ShardedOptions::from_command(command)?;
    check_input_path(input_path.as_deref(), engine)?;
    let out = out.unwrap_or_else(|| engine.default_folder().into());
    if !typed.command.iter().any(|word| word == "--seed") {
        let seed = seed.or(base.settings.seed).or_else(|| cluster::existing_seed(engine, &out));
        let seed = Seed(plan::base_seed(seed)?);
        typed.command.extend(["--seed".into(), seed.to_string().into()]);
    }
    // CI services run their jobs in the root of the repository, so their result files go there by
    // default.
    let results_folder = if engine.default_folder().is_empty() { Path::new("") } else { &out };
    let work = ShardedCommand { command_line: typed, shards, shard_time_limit: time_limit }
        .with_results_in(results_folder);
    folder::add_files(&out, &work.files(engine, &out, &base.settings)?)?;
    if submit {
        return submit::submit_jobs(&out, base.progress);
    }
    let next_step = match engine {
        ClusterService::Slurm => {
            format!("to start the jobs, run `{}`", out.join("submit.sh").display())
        }
        ClusterService::Kubernetes => {
            let (file, submit) = (out.join("Containerfile"), out.join("submit.sh"));
            let (file, submit) = (file.display(), submit.display());
            format!(
                "build a container image from `{file}`. Then run `{submit} IMAGE` to start the jobs"
            )
        }
        ClusterService::Github => {
            "commit and push the folders `.github` and `ci`. Then start the workflow `shards` in \
             the Actions tab on GitHub"
                .to_owned()
        }
        ClusterService::Gitlab => {
            "commit and push `.gitlab-ci.yml` and the folder `ci`. Then start a new pipeline on \
             GitLab"
                .to_owned()
        }
    };
    Screen::Stdout.print(&format!("{next_step}\n"))?;
    Ok(PASSED)
}

/// Returns the option that passes the settings file in use to the jobs, which may not find the file
/// themselves. Returns no words if the jobs need no such option.
fn settings_option(engine: ClusterService, base: &BaseConfig) -> Result<Vec<OsString>> {
    // Slurm's jobs start in the current folder, with the current environment variables.
    let file = base.settings.file.as_ref().filter(|_| engine != ClusterService::Slurm);
    let Some(file) = file else { return Ok(Vec::new()) };
    let path = file.path.trim_prefix(current_folder()?);
    check_input_path(Some(path), engine)?;
    Ok(vec!["--config".into(), path.into()])
}

/// The options from the user's command that are needed to generate the job files for its shards.
struct ShardedOptions {
    /// The base seed, if the command line specifies it.
    seed: Option<Seed>,
    /// Path of the submission or the class folder, if the command line specifies it.
    input_path: Option<PathBuf>,
    /// Wall-clock time limit for each shard.
    time_limit: Duration,
}

impl ShardedOptions {
    /// Extracts the options for the job files from the parsed `command`.
    ///
    /// # Errors
    /// Fails if the command has an option that the jobs set themselves, such as `--part` or
    /// `--merge`.
    fn from_command(command: Command) -> Result<Self> {
        let with_margin = |time: Option<TimeSpan>| time.map(|time| time.0 + SHARD_TIME_MARGIN);
        let (options, no_run, merge) = match command {
            Command::Run(args) if args.part.is_some() => {
                return Err(Stop::usage(
                    "`grader cluster` does not accept `--part`, because each shard writes its own \
                     result file. Remove `--part`",
                ));
            }
            Command::Run(RunArgs { submission, tests, session_time, .. }) => {
                let time_limit = with_margin(session_time).unwrap_or(DEFAULT_SHARD_TIME);
                let input_path = submission.submission;
                (Self { seed: tests.batch.seed, input_path, time_limit }, tests.no_run, Vec::new())
            }
            Command::Class(args) => {
                let ClassArgs { folder, tests, merge, .. } = args;
                let time_limit = with_margin(args.deadline).unwrap_or_else(|| {
                    with_margin(args.submission_time)
                        .map_or(DEFAULT_SHARD_TIME, |time| time.max(DEFAULT_SHARD_TIME))
                });
                (
                    Self { seed: tests.batch.seed, input_path: Some(folder), time_limit },
                    tests.no_run,
                    merge,
                )
            }
            Command::Explore(ExploreArgs { submission, time, batch, no_run, merge, .. }) => {
                let time_limit = with_margin(time).unwrap_or(DEFAULT_SHARD_TIME);
                (
                    Self { seed: batch.seed, input_path: submission.submission, time_limit },
                    no_run,
                    merge,
                )
            }
            Command::Audit(AuditArgs { batch, no_run, merge, .. }) => (
                Self { seed: batch.seed, input_path: None, time_limit: DEFAULT_SHARD_TIME },
                no_run,
                merge,
            ),
            _ => unreachable!("`check_can_shard` rejects all other commands"),
        };
        if !merge.is_empty() {
            return Err(Stop::usage(
                "`grader cluster` does not accept `--merge`, because the last job merges the \
                 shards automatically. Remove `--merge`",
            ));
        }
        if no_run {
            let message = "`grader cluster` does not accept `--no-run`, because each job both \
                           builds and runs the tests. Remove `--no-run`";
            return Err(Stop::usage(message));
        }
        Ok(options)
    }
}

/// Checks that the path of the submission or the class exists. Except for Slurm, the path must also
/// be a relative path below the current folder, because the machines receive no other files.
fn check_input_path(input_path: Option<&Path>, engine: ClusterService) -> Result<()> {
    let Some(path) = input_path else { return Ok(()) };
    let name = path.display();
    if !path.exists() {
        return Err(Stop::usage(format!("the path `{name}` does not exist")));
    }
    let is_inside =
        path.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
    if engine != ClusterService::Slurm && !is_inside {
        return Err(Stop::usage(format!(
            "`{name}` is not a relative path inside the current folder. The other machines receive \
             only the current folder. Run this command in a folder that contains the files, and \
             pass a relative path without `..`"
        )));
    }
    Ok(())
}

/// Checks that `engine` can run `command` in shards, and that it supports this number of shards.
fn check_can_shard(engine: ClusterService, command: &[OsString], shards: u64) -> Result<()> {
    let name = command.first().map_or_default(|name| name.to_string_lossy());
    if !["run", "class", "explore", "audit"].contains(&&*name) {
        let message = format!(
            "the command `{name}` cannot be split across machines. `grader cluster` supports only \
             `run`, `class`, `explore` and `audit`"
        );
        return Err(Stop::usage(message));
    }
    if name == "audit" && engine != ClusterService::Slurm {
        let message = "`audit` needs a git clone of the toolkit, but the machines of this service \
                       do not get a clone. Use `grader cluster slurm` to run an audit";
        return Err(Stop::usage(message));
    }
    let max = engine.max_shards();
    if shards > max {
        return Err(Stop::usage(format!(
            "`--shards {shards}` is too large. This service supports at most {max} shards"
        )));
    }
    Ok(())
}
