//! One test, or one scenario of an exploration, in one world.

use std::fs::File;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use labapi::Submission;
use labkit::{Context, Tally};
use labrpc::Network;
use labrt::host;
use labrt::trace;
use labrt::waits::explained;
use labrt::world::{self, Config, End, Outcome};
use nix::sys::resource::{UsageWho, getrusage};
use node::program::NODE;
use protocol::trace::TraceEvent;
use protocol::{Clock, Failure, FailureKind, Policy, Record, Request, Verdict, Watched};

use crate::nodes::{self, Nodes, affinity};
use crate::work::Work;
use crate::{Harness, blame, busy, outcome};

/// Answer of the work's function; the submission may lack what the function needs.
pub(crate) type Answer = Result<(), Unmet>;

/// Why a test did not answer that all is well.
#[derive(Debug)]
pub(crate) enum Unmet {
    /// The test failed.
    Failed(Failure),
    /// The submission of this name does not implement the contract.
    NotImplemented(String),
}

/// Runs what `request` names and says how it went. `start` is when the process started.
pub(crate) fn run(harness: Harness, request: &Request, start: Instant) -> Record {
    run_work(harness, request, start).unwrap_or_else(|NoRun(why)| {
        failed(Record::passed(request), Failure::new(FailureKind::Internal, why))
    })
}

/// Why a request cannot be run. The submission is not to blame.
#[derive(Debug)]
pub(crate) struct NoRun(pub(crate) String);

fn run_work(harness: Harness, request: &Request, start: Instant) -> Result<Record, NoRun> {
    let blank = Record::passed(request);
    if request.command.is_some() && !cfg!(feature = "json-lines") {
        return Err(NoRun("this judge was built without the feature `json-lines`".into()));
    }
    #[cfg(feature = "json-lines")]
    if let Some(result) = crate::conversation::run(harness, request) {
        return result;
    }
    labkit::limit::set(request.named_limits.clone());
    let work = Work::find(harness, request)?;
    let request = &Request { policy: policy(request.policy, &work), ..request.clone() };
    let limits = request.limits.or(work.own_limits());
    let config = config(request, &work, limits.time_s)?;

    if let Some(core) = request.core {
        affinity::take(core);
    }
    let nodes = nodes(request, &work)?;
    log(request.vlevel);
    node::prints::listen(request.trace.is_some(), Box::new(node::prints::write));
    labrpc::describe::set_logged(request.trace.is_some());
    let Request { vlevel, probe, .. } = *request;
    let program = request.node.as_ref().map(|node| node.path.clone()).unwrap_or_default();
    let (lives, has_command) = (nodes.clone(), request.command.is_some());
    let schedule = request.schedule.clone();
    let locks = request.node.as_ref().map_or(&request.locks, |program| &program.locks).clone();
    let adapt = move |context: Context| {
        probe.into_iter().for_each(labrt::diagnosis::set_probe);
        let context = context.with_verbosity(vlevel).with_program(program).with_schedule(schedule);
        let context = context.with_locks(locks).with_slow_starts(has_command);
        match lives {
            Some(nodes) => context.with_lives(move || host::stand_still(|| nodes.threads())),
            // The threads that talk to a command's servers are ours, and tell a student nothing.
            None if has_command => context.with_lives(Vec::new),
            None => context,
        }
    };
    let harness = if work.has_processes() { harness.without_submission() } else { harness };
    let submission = submission(harness, nodes.clone());
    #[cfg(feature = "json-lines")]
    let (lives, submission) = crate::conversation::servers_or(request, submission)?;
    let (outcome, context) = in_world(config, submission, work, adapt);
    let tally = context.map(Context::tally).unwrap_or_default();
    let traffic = |counter| context.map_or(0, |context| context.traffic(counter));
    let stats = outcome.stats;
    let is_verdict = matches!(outcome.end, End::Verdict(_));
    let failure = blame::failure(outcome.end, stats.time, context).map(|failure| match &nodes {
        Some(nodes) if is_verdict && outcome::is_standstill(failure.kind) => {
            // What the judge's own threads wait for is what the nodes do not do.
            let (message, details) = explained(failure.message, &nodes.threads(), stats.time);
            Failure { message, details, ..failure }
        }
        None if is_verdict && has_command && outcome::is_standstill(failure.kind) => {
            Failure { details: Vec::new(), ..failure }
        }
        _ => failure,
    });
    // Where there are nodes, the world's own threads are ours.
    let busy = nodes.as_ref().map_or(stats.busy, |nodes| nodes.busy());
    let cause = nodes.as_ref().and_then(|nodes| nodes.cause());
    #[cfg(feature = "json-lines")]
    let cause = cause.or_else(|| crate::conversation::cause(&lives));
    if let Some(nodes) = nodes {
        nodes.stop();
    }
    #[cfg(feature = "json-lines")]
    lives.stop();
    let record = Record {
        watched: tally.watched.iter().map(watched).collect(),
        history: tally.history.clone(),
        situations: tally.situations.clone(),
        leads: context.map(Context::leads).unwrap_or_default(),
        virtual_s: stats.time.as_secs_f64(),
        wall_s: start.elapsed().as_secs_f64(),
        cpu_s: cpu_s(),
        servers: tally.servers,
        rpcs: traffic(Network::total_count),
        bytes: traffic(Network::total_bytes),
        commits: tally.commits,
        lacks_log: !tally.has_log,
        steps: stats.steps,
        // A world that had to be interrupted cannot say what it hashed.
        trace_hash: match (request.clock, stats.hash) {
            (Clock::Real, _) | (_, 0) => String::new(),
            (Clock::Sim, hash) => format!("{hash:016x}"),
        },
        ..blank
    };
    let failure = failure
        .or_else(|| limits.exceeded(record.virtual_s, record.rpcs, record.bytes))
        .or_else(|| busy::over(limits.busy, &busy));
    let failure = match &stats.clue {
        Some(clue) => failure.map(|failure| clue.explain(failure)),
        None => failure,
    };
    let notes = busy.iter().map(busy::words).chain(stats.notes).collect();
    #[cfg(feature = "json-lines")]
    let (failure, notes, cause) = {
        let had_passed = failure.is_none();
        let (failure, notes) = crate::conversation::review(failure, notes, request, &lives);
        (failure, notes, if had_passed { lives.cause() } else { cause })
    };
    let record = Record { cause: cause.filter(|_| failure.is_some()), ..record };
    Ok(conclude(record, failure, tally, notes))
}

/// The policy that was asked for, without delays where the work does without them.
fn policy(asked: Policy, work: &Work) -> Policy {
    match asked {
        Policy::Random { .. } if !work.delays() => Policy::Random { delay_one_in: 0 },
        policy => policy,
    }
}

/// Sends the submission's log to standard error, and to the full trace where there is one.
pub(crate) fn log(verbosity: u8) {
    let remark = |level: protocol::trace::log::Level, text: &str| {
        trace::remark(TraceEvent::Log, level.number().into(), 0, format_args!("{text}"));
    };
    node::log::install(verbosity, Box::new(remark));
}

/// The nodes of the run, if it has any.
fn nodes(request: &Request, work: &Work) -> Result<Option<Arc<Nodes>>, NoRun> {
    let program = request.node.as_ref().filter(|_| !work.has_processes());
    let Some(program) = program else { return Ok(None) };
    let settings = nodes::Settings {
        seed: request.seed,
        clock: request.clock,
        policy: request.policy,
        verbosity: request.vlevel,
        logs: request.trace.is_some(),
    };
    let nodes = Nodes::of(program, NODE, settings, &request.nonce);
    let path = program.path.display();
    nodes.map(Some).map_err(|error| NoRun(format!("cannot start {path}: {error}")))
}

/// Makes the submission: of its own code, or of nodes.
pub(crate) fn submission(
    harness: Harness,
    nodes: Option<Arc<Nodes>>,
) -> impl FnOnce() -> Submission + Send + 'static {
    move || match nodes {
        None => (harness.submission)(),
        Some(nodes) => nodes.submission(),
    }
}

/// The world in which the request is to run.
pub(crate) fn config(
    request: &Request,
    work: &Work,
    time_limit_s: Option<f64>,
) -> Result<Config, NoRun> {
    if let Some(own) = work.clock()
        && own != request.clock
    {
        return Err(NoRun(format!("`{}` runs on the {own} clock only", request.test)));
    }
    let time_limit = time_limit_s
        .map(|limit| {
            Duration::try_from_secs_f64(limit)
                .map_err(|error| NoRun(format!("cannot use a time limit of {limit} s: {error}")))
        })
        .transpose()?;
    if let Some(path) = &request.trace {
        File::create(path).map_err(|error| {
            NoRun(format!("cannot write the trace to {}: {error}", path.display()))
        })?;
    }
    // The submission's threads are delayed, in whichever process they run.
    let is_elsewhere = request.node.is_some() || request.command.is_some();
    let policy = match request.policy {
        Policy::Random { .. } if is_elsewhere => Policy::Random { delay_one_in: 0 },
        policy => policy,
    };
    let base = match request.clock {
        Clock::Sim => Config::sim(request.seed),
        Clock::Real => Config::real(request.seed),
    };
    Ok(Config { policy, trace: request.trace.clone(), time_limit, exclusive: true, ..base })
}

/// Does `work` in a world of its own. Everything that the submission touches is made in there, also
/// the submission itself; only the context is left behind, with the tally and the counters in it.
///
/// `adapt` may change the context before the work begins. It stays for the rest of the process: lab
/// threads that are left behind use it.
pub(crate) fn in_world(
    config: Config,
    submission: impl FnOnce() -> Submission + Send + 'static,
    work: Work,
    adapt: impl FnOnce(Context) -> Context + Send + 'static,
) -> (Outcome<Answer>, Option<&'static Context>) {
    let left: &'static OnceLock<Context> = Box::leak(Box::default());
    let outcome = world::run(config, move || {
        node::log::prepare();
        let submission = submission();
        let has = |contract| submission.has(contract);
        if !work.needs().is_none_or(has) {
            return Err(Unmet::NotImplemented(submission.name().to_owned()));
        }
        let context = left.get_or_init(|| adapt(work.context(submission)));
        work.run(context).map_err(Unmet::Failed)
    });
    (outcome, left.get())
}

fn watched(of: &labkit::PropertyCheck) -> Watched {
    let labkit::PropertyCheck { property, checks, not_observed, avoidable } = of.clone();
    Watched { property: property.to_owned(), checks, not_observed, avoidable, violated: false }
}

pub(crate) fn failed(record: Record, failure: Failure) -> Record {
    Record { verdict: Verdict::Fail, failure: Some(failure), ..record }
}

/// Adds the verdict, and what the test and the world had to say besides: to the failure if there is
/// one, as warnings if not.
fn conclude(record: Record, failure: Option<Failure>, tally: Tally, notes: Vec<String>) -> Record {
    let mut warnings = tally.warnings;
    match failure {
        None => {
            warnings.extend(notes);
            Record { warnings, ..record }
        }
        Some(mut failure) => {
            failure.step = failure.step.or(tally.step);
            failure.details.splice(..0, tally.account);
            let known = failure.details.clone();
            failure.details.extend(notes.into_iter().filter(|note| !known.contains(note)));
            failed(Record { warnings, ..record }, failure)
        }
    }
}

/// CPU seconds that the process has used, and the further processes of the run that it has waited
/// for.
pub(crate) fn cpu_s() -> f64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    let own = time.tv_sec as f64 + time.tv_nsec as f64 / 1e9;
    // It fails for no process that there is.
    let others = getrusage(UsageWho::RUSAGE_CHILDREN).map_or(0.0, |usage| {
        let times = [usage.user_time(), usage.system_time()];
        times.iter().map(|time| time.tv_sec() as f64 + time.tv_usec() as f64 / 1e6).sum()
    });
    own + others
}
