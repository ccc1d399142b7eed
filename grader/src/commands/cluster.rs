//! `grader cluster`.

mod progress;
mod submit;

use std::ffi::OsString;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use crate::cli::values::{Seed, Span};
use crate::cli::{
    self, AuditArgs, ClassArgs, ClusterArgs, Command, Engine, ExploreArgs, RunArgs, Typed,
};
use crate::exit::{PASSED, Result, Stop};
use crate::plan::{self, Base};
use crate::scaffold::cluster::{self, Work};
use crate::scaffold::folder;
use crate::terminal::Screen;

/// Wall time for a shard, unless the command has a limit of its own.
const TIME: Duration = Duration::from_hours(1);

/// Wall time beyond that limit, for the submission that is under way.
const MARGIN: Duration = Duration::from_mins(15);

/// Writes the files with which several machines do what `args.command` says.
pub(crate) fn cluster(args: ClusterArgs, base: &Base) -> Result<u8> {
    let ClusterArgs { engine, command, shards, out, submit, global } = args;
    check(engine, &command, shards)?;
    if submit && engine != Engine::Slurm {
        let why =
            "--submit is for slurm; without it, the last line says how the shards are started";
        return Err(Stop::usage(why));
    }
    let line = ["grader".into()].into_iter().chain(global).chain(command);
    // Some options do not go with this one.
    let line: Vec<OsString> =
        line.chain(["--shard".into(), format!("1/{shards}").into()]).collect();
    let read = cli::parse(&line).and_then(|cli| Ok((cli.command, Typed::read(&line)?)));
    let (command, mut typed) = match read {
        Ok(read) => read,
        Err(error) => return Ok(cli::explain(&error)),
    };
    if typed.results.iter().any(|place| place == "-") {
        let why = "name a file for the result: the jobs do not write to this standard output";
        return Err(Stop::usage(why));
    }
    let Shared { seed, place, time } = Shared::of(command)?;
    check_place(place.as_deref(), engine)?;
    let out = out.unwrap_or_else(|| engine.folder().into());
    if !typed.command.iter().any(|word| word == "--seed") {
        let seed = seed.or(base.settings.seed).or_else(|| cluster::seed_in(engine, &out));
        let seed = Seed(plan::base_seed(seed)?);
        typed.command.extend(["--seed".into(), seed.to_string().into()]);
    }
    // Services start in the repository.
    let of_results = if engine.folder().is_empty() { Path::new("") } else { &out };
    let work = Work { typed, shards, time }.with_results_in(of_results);
    folder::add(&out, &work.files(engine, &out, &base.settings)?)?;
    if submit {
        return submit::submit(&out, base.progress);
    }
    let next = match engine {
        Engine::Slurm => format!("start the jobs with {}", out.join("submit.sh").display()),
        Engine::Kubernetes => {
            let (file, submit) = (out.join("Containerfile"), out.join("submit.sh"));
            let (file, submit) = (file.display(), submit.display());
            format!("build an image with {file}, then start the shards with {submit} IMAGE")
        }
        Engine::Github => {
            "commit .github and ci, then start `shards` in the tab Actions".to_owned()
        }
        Engine::Gitlab => "commit .gitlab-ci.yml and ci, then start a new pipeline".to_owned(),
    };
    Screen::Stdout.print(&format!("{next}\n"))?;
    Ok(PASSED)
}

/// What counts here of the command that is shared.
struct Shared {
    /// The base seed, where it was given.
    seed: Option<Seed>,
    /// The submission or the class, where it was named.
    place: Option<PathBuf>,
    /// Wall time for a shard.
    time: Duration,
}

impl Shared {
    /// # Errors
    /// When the command has an option that each job sets for itself.
    fn of(command: Command) -> Result<Self> {
        let with_margin = |time: Option<Span>| time.map(|time| time.0 + MARGIN);
        let (shared, no_run, merge) = match command {
            Command::Run(args) if args.part.is_some() => {
                return Err(Stop::usage("leave out --part: each shard has a file of its own"));
            }
            Command::Run(RunArgs { submission, tests, session_time, .. }) => {
                let time = with_margin(session_time).unwrap_or(TIME);
                let place = submission.submission;
                (Self { seed: tests.batch.seed, place, time }, tests.no_run, Vec::new())
            }
            Command::Class(args) => {
                let ClassArgs { folder, tests, merge, .. } = args;
                let time = with_margin(args.deadline).unwrap_or_else(|| {
                    with_margin(args.submission_time).map_or(TIME, |time| time.max(TIME))
                });
                (Self { seed: tests.batch.seed, place: Some(folder), time }, tests.no_run, merge)
            }
            Command::Explore(ExploreArgs { submission, time, batch, no_run, merge, .. }) => {
                let time = with_margin(time).unwrap_or(TIME);
                (Self { seed: batch.seed, place: submission.submission, time }, no_run, merge)
            }
            Command::Audit(AuditArgs { batch, no_run, merge, .. }) => {
                (Self { seed: batch.seed, place: None, time: TIME }, no_run, merge)
            }
            _ => unreachable!("no other command passes the check"),
        };
        if !merge.is_empty() {
            return Err(Stop::usage("leave out --merge: the last job merges the shards"));
        }
        if no_run {
            let why = "leave out --no-run: the jobs build what they need, and run it";
            return Err(Stop::usage(why));
        }
        Ok(shared)
    }
}

/// Refuses a submission or a class that is not there, or that the machines would not get.
fn check_place(place: Option<&Path>, engine: Engine) -> Result<()> {
    let Some(place) = place else { return Ok(()) };
    let shown = place.display();
    if !place.exists() {
        return Err(Stop::usage(format!("there is no {shown}")));
    }
    let is_inside =
        place.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
    if engine != Engine::Slurm && !is_inside {
        return Err(Stop::usage(format!(
            "{shown} is not below the current folder, and the machines get nothing else; start in \
             a folder that has it, and name it from there"
        )));
    }
    Ok(())
}

/// Refuses what cannot be shared, or not by so many.
fn check(engine: Engine, command: &[OsString], shards: u64) -> Result<()> {
    let name = command.first().map(|name| name.to_string_lossy()).unwrap_or_default();
    if !["run", "class", "explore", "audit"].contains(&&*name) {
        let why = format!(
            "`{name}` cannot be shared among machines, only `run`, `class`, `explore` and `audit`"
        );
        return Err(Stop::usage(why));
    }
    if name == "audit" && engine != Engine::Slurm {
        let why = "only a clone of the toolkit can be audited, and the machines of this service \
                   have none; `slurm` can do it";
        return Err(Stop::usage(why));
    }
    let most = engine.most_shards();
    if shards > most {
        return Err(Stop::usage(format!("--shards {shards} is too many: {most} at most there")));
    }
    Ok(())
}
