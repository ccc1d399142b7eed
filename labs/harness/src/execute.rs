//! Executes one test or one scenario in a `labrt` world.

use std::fs::File;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use labapi::Submission;
use labkit::Context;
use labkit::context::RunSettings;
use labrt::trace;
use labrt::world::{self, Config, Outcome};
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;
use node::program::NODE;
use protocol::trace::TraceEvent;
use protocol::{Clock, Failure, FailureKind, Limits, Policy, Record, Request};

use crate::nodes::{self, Nodes, affinity};
use crate::run_record::{FinishedRun, with_failure};
use crate::work::{SetupError, Work, WorkError, WorkResult};
use crate::{Harness, load};

/// Runs the test or scenario that `request` specifies, and returns the record of the run. The
/// wall-clock time in the record is measured from `start`.
pub(crate) fn run(harness: Harness, request: &Request, start: Instant) -> Record {
    run_work(harness, request, start).unwrap_or_else(|SetupError(reason)| {
        with_failure(Record::passed(request), Failure::new(FailureKind::Internal, reason))
    })
}

fn run_work(harness: Harness, request: &Request, start: Instant) -> Result<Record, SetupError> {
    if request.command.is_some() && !cfg!(feature = "json-lines") {
        return Err(SetupError(
            "this test program cannot run servers in other languages, because it was built without \
             the Cargo feature `json-lines`"
            .into(),
        ));
    }
    #[cfg(feature = "json-lines")]
    if let Some(result) = crate::external_servers::run_special(harness, request) {
        return result;
    }
    labkit::limit::set(request.named_limits.clone());
    load::use_measurements(request);
    let work = Work::find(harness, request)?;
    let request = &Request { policy: effective_policy(request.policy, &work), ..request.clone() };
    let limits = request.limits.or(work.default_limits());
    let config = world_config(request, &work, limits.time_s)?;

    request.core.into_iter().for_each(affinity::pin_to_core);
    let nodes = start_nodes(request, &work)?;
    install_logger(request.vlevel);
    node::prints::listen(request.trace.is_some(), Box::new(node::prints::write));
    labrpc::describe::set_logged(request.trace.is_some());
    let adapt = context_adapter(request, limits, nodes.clone());
    let spawns_processes = work.spawns_processes();
    let harness = if spawns_processes { harness.without_submission() } else { harness };
    let submission = submission_factory(harness, nodes.clone());
    #[cfg(feature = "json-lines")]
    let (lives, submission) = crate::external_servers::prepare_submission(request, submission)?;
    let (outcome, context) = run_in_world(config, submission, work, adapt);
    let mut run = FinishedRun {
        request,
        limits,
        context,
        start,
        nodes,
        #[cfg(feature = "json-lines")]
        lives,
    };
    let record = run.build_record(outcome);
    write_real_clock_trace(request, context.filter(|_| spawns_processes), record.failure.is_some());
    // Measure the CPU time last, because the determinism check starts the servers again.
    Ok(Record { cpu_s: cpu_s(), ..record })
}

/// Writes the trace of a run on the real clock, from the events recorded in `context`. If `request`
/// specifies no trace file and the run has failed, the trace is written to the run's temporary
/// folder, where the runner finds it. On the simulated clock, this function does nothing, because
/// the runtime writes the trace.
fn write_real_clock_trace(request: &Request, context: Option<&Context>, has_failed: bool) {
    let evidence_path = || {
        let has_runner = std::env::var_os(protocol::RUN_MARKER).is_some();
        (has_failed && has_runner).then(|| runner::Evidence::trace_path(&std::env::temp_dir()))
    };
    let Some(context) = context.filter(|_| request.clock == Clock::Real) else { return };
    let Some(path) = request.trace.clone().or_else(evidence_path) else { return };
    let mut bytes = Vec::new();
    for line in context.real_clock_trace() {
        line.write(&mut bytes);
    }
    // A missing trace does not change the verdict.
    if let Err(error) = std::fs::write(&path, bytes) {
        eprintln!("cannot write the trace file `{}`: {error}", path.display());
    }
}

/// Returns a closure that applies the settings of `request` to the test's context.
fn context_adapter(
    request: &Request,
    limits: Limits,
    nodes: Option<Arc<Nodes>>,
) -> impl FnOnce(Context) -> Context + Send + use<> {
    let has_command = request.command.is_some();
    let settings = RunSettings {
        limits,
        verbosity: request.vlevel,
        has_slow_starts: has_command,
        program: request.node.as_ref().map_or_default(|node| node.path.clone()),
        schedule: request.schedule.clone(),
        locks: request.node.as_ref().map_or(&request.locks, |program| &program.locks).clone(),
        node_threads: match nodes {
            Some(nodes) => Some(Box::new(move || nodes.current_threads())),
            // Report no threads for servers in other languages. The threads that communicate with
            // them belong to the toolkit, and would not help a student.
            None if has_command => Some(Box::new(Vec::new)),
            None => None,
        },
    };
    let probe = request.probe;
    move |context: Context| {
        probe.into_iter().for_each(labrt::diagnosis::set_probe);
        context.with_settings(settings)
    }
}

/// Returns the `requested` scheduling policy, with random delays disabled if `work` does not allow
/// them.
fn effective_policy(requested: Policy, work: &Work) -> Policy {
    match requested {
        Policy::Random { .. } if !work.allows_delays() => Policy::Random { delay_one_in: 0 },
        policy => policy,
    }
}

/// Installs a logger that writes the submission's log to standard error, and to the full trace if a
/// trace is recorded.
pub(crate) fn install_logger(verbosity: u8) {
    let write_to_trace = |level: protocol::trace::log::Level, text: &str| {
        trace::remark(TraceEvent::Log, level.number().into(), 0, format_args!("{text}"));
    };
    node::log::install(verbosity, Box::new(write_to_trace));
}

/// Starts the program from which the run's nodes are forked. Returns `None` if the run uses no
/// nodes.
fn start_nodes(request: &Request, work: &Work) -> Result<Option<Arc<Nodes>>, SetupError> {
    let program = request.node.as_ref().filter(|_| !work.spawns_processes());
    let Some(program) = program else { return Ok(None) };
    let settings = nodes::Settings {
        seed: request.seed,
        clock: request.clock,
        policy: request.policy,
        verbosity: request.vlevel,
        forwards_logs: request.trace.is_some(),
    };
    let nodes = Nodes::spawn(program, NODE, settings, &request.nonce);
    let path = program.path.display();
    nodes.map(Some).map_err(|error| {
        SetupError(format!("cannot start the submission's program `{path}`: {error}"))
    })
}

/// Returns a closure that creates the submission. With `nodes`, the submission's objects run in
/// node processes. Otherwise, the closure calls the code that is linked into this binary.
pub(crate) fn submission_factory(
    harness: Harness,
    nodes: Option<Arc<Nodes>>,
) -> impl FnOnce() -> Submission + Send + 'static {
    move || match nodes {
        None => (harness.submission)(),
        Some(nodes) => nodes.submission(),
    }
}

/// Builds the configuration of the `labrt` world in which `request` runs.
pub(crate) fn world_config(
    request: &Request,
    work: &Work,
    time_limit_s: Option<f64>,
) -> Result<Config, SetupError> {
    if let Some(required) = work.required_clock()
        && required != request.clock
    {
        return Err(SetupError(format!(
            "test `{}` can run only on the `{required}` clock",
            request.test
        )));
    }
    let time_limit = time_limit_s
        .map(|limit| {
            Duration::try_from_secs_f64(limit).map_err(|error| {
                SetupError(format!("cannot use a time limit of {limit} s: {error}"))
            })
        })
        .transpose()?;
    if let Some(path) = &request.trace {
        File::create(path).map_err(|error| {
            SetupError(format!("cannot create the trace file `{}`: {error}", path.display()))
        })?;
    }
    // Random delays are meant for the submission's threads. If these threads run in other
    // processes, disable the delays in this process.
    let is_out_of_process = request.node.is_some() || request.command.is_some();
    let policy = match request.policy {
        Policy::Random { .. } if is_out_of_process => Policy::Random { delay_one_in: 0 },
        policy => policy,
    };
    let base = match request.clock {
        Clock::Sim => Config::sim(request.seed),
        Clock::Real => Config::real(request.seed),
    };
    Ok(Config { policy, trace: request.trace.clone(), time_limit, exclusive: true, ..base })
}

/// Executes `work` in a new `labrt` world. Returns the outcome, and the test's context if it was
/// created.
///
/// The submission and everything that it uses are created inside the world. Only the context, which
/// contains the test's recorded data and counters, outlives the world.
///
/// `adapt` can modify the context before the work starts. The context is never freed, because
/// `labrt` threads that remain after the run still refer to it.
pub(crate) fn run_in_world(
    config: Config,
    submission: impl FnOnce() -> Submission + Send + 'static,
    work: Work,
    adapt: impl FnOnce(Context) -> Context + Send + 'static,
) -> (Outcome<WorkResult>, Option<&'static Context>) {
    let context_cell: &'static OnceLock<Context> = Box::leak(Box::default());
    let outcome = world::run(config, move || {
        node::log::prepare();
        let submission = submission();
        let implements = |contract| submission.has(contract);
        if !work.required_contract().is_none_or(implements) {
            return Err(WorkError::NotImplemented(submission.name().to_owned()));
        }
        let context = context_cell.get_or_init(|| adapt(work.create_context(submission)));
        work.run(context).map_err(WorkError::Failed)
    });
    (outcome, context_cell.get())
}

/// Returns the CPU time in seconds of this process and of the child processes that it has waited
/// for.
pub(crate) fn cpu_s() -> f64 {
    // `getrusage` does not fail for an existing process, so the default of 0 is only a formality.
    let cpu_s = |who| {
        getrusage(who).map_or(0.0, |usage| {
            (usage.user_time() + usage.system_time()).num_microseconds() as f64 / 1e6
        })
    };
    cpu_s(UsageWho::RUSAGE_SELF) + cpu_s(UsageWho::RUSAGE_CHILDREN)
}
