//! Implements `grader cluster`, which generates the job files that split a command across several
//! machines.

mod progress;
mod submit;

use std::ffi::OsString;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use crate::cli::values::{Seed, TimeSpan};
use crate::cli::{
    self, AuditArgs, ClassArgs, ClusterArgs, ClusterService, Command, CommandLineParts,
    ExploreArgs, RunArgs,
};
use crate::exit::{PASSED, Result, Stop};
use crate::plan::{self, BaseConfig};
use crate::scaffold::cluster::{self, ShardedCommand};
use crate::scaffold::folder;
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
        let message =
            "--submit is for slurm; without it, the last line says how the shards are started";
        return Err(Stop::usage(message));
    }
    let line = ["grader".into()].into_iter().chain(global).chain(command);
    // Append `--shard` before parsing, so that the parser rejects options that conflict with it.
    let line: Vec<OsString> =
        line.chain(["--shard".into(), format!("1/{shards}").into()]).collect();
    let parse_result =
        cli::parse(&line).and_then(|cli| Ok((cli.command, CommandLineParts::parse(&line)?)));
    let (command, mut typed) = match parse_result {
        Ok(parsed) => parsed,
        Err(error) => return Ok(cli::report_parse_error(&error)),
    };
    if typed.output_paths.iter().any(|path| path == "-") {
        let message = "name a file for the result: the jobs do not write to this standard output";
        return Err(Stop::usage(message));
    }
    let ShardedOptions { seed, input_path: place, time_limit: time } =
        ShardedOptions::from_command(command)?;
    check_input_path(place.as_deref(), engine)?;
    let out = out.unwrap_or_else(|| engine.default_folder().into());
    if !typed.command.iter().any(|word| word == "--seed") {
        let seed = seed.or(base.settings.seed).or_else(|| cluster::existing_seed(engine, &out));
        let seed = Seed(plan::base_seed(seed)?);
        typed.command.extend(["--seed".into(), seed.to_string().into()]);
    }
    // CI services run their jobs in the root of the repository, so their result files go there by
    // default.
    let results_folder = if engine.default_folder().is_empty() { Path::new("") } else { &out };
    let work = ShardedCommand { command_line: typed, shards, shard_time_limit: time }
        .with_results_in(results_folder);
    folder::add_files(&out, &work.files(engine, &out, &base.settings)?)?;
    if submit {
        return submit::submit_jobs(&out, base.progress);
    }
    let next_step = match engine {
        ClusterService::Slurm => format!("start the jobs with {}", out.join("submit.sh").display()),
        ClusterService::Kubernetes => {
            let (file, submit) = (out.join("Containerfile"), out.join("submit.sh"));
            let (file, submit) = (file.display(), submit.display());
            format!("build an image with {file}, then start the shards with {submit} IMAGE")
        }
        ClusterService::Github => {
            "commit .github and ci, then start `shards` in the tab Actions".to_owned()
        }
        ClusterService::Gitlab => {
            "commit .gitlab-ci.yml and ci, then start a new pipeline".to_owned()
        }
    };
    Screen::Stdout.print(&format!("{next_step}\n"))?;
    Ok(PASSED)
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
                return Err(Stop::usage("leave out --part: each shard has a file of its own"));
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
            _ => unreachable!("no other command passes the check"),
        };
        if !merge.is_empty() {
            return Err(Stop::usage("leave out --merge: the last job merges the shards"));
        }
        if no_run {
            let message = "leave out --no-run: the jobs build what they need, and run it";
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
        return Err(Stop::usage(format!("there is no {name}")));
    }
    let is_inside =
        path.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
    if engine != ClusterService::Slurm && !is_inside {
        return Err(Stop::usage(format!(
            "{name} is not below the current folder, and the machines get nothing else; start in \
             a folder that has it, and name it from there"
        )));
    }
    Ok(())
}

/// Checks that `engine` can run `command` in shards, and that it supports this number of shards.
fn check_can_shard(engine: ClusterService, command: &[OsString], shards: u64) -> Result<()> {
    let name = command.first().map(|name| name.to_string_lossy()).unwrap_or_default();
    if !["run", "class", "explore", "audit"].contains(&&*name) {
        let message = format!(
            "`{name}` cannot be shared among machines, only `run`, `class`, `explore` and `audit`"
        );
        return Err(Stop::usage(message));
    }
    if name == "audit" && engine != ClusterService::Slurm {
        let message = "only a clone of the toolkit can be audited, and the machines of this \
                   service have none; `slurm` can do it";
        return Err(Stop::usage(message));
    }
    let max = engine.max_shards();
    if shards > max {
        return Err(Stop::usage(format!("--shards {shards} is too many: {max} at most there")));
    }
    Ok(())
}
