//! Implements `grader linearizable`, which checks a Jepsen history for linearizability.

use std::io::Read;

use flate2::read::MultiGzDecoder;
use jepsen::{CheckResult, Checked, Limit, Registers, Shown};
use protocol::harmless;
use reports::timeline::OperationSpan;
use reports::units::plural;
use reports::{Timeline, Writer, html};

use crate::cli::values::Count;
use crate::cli::{LinearizableArgs, Model};
use crate::exit::{self, PASSED, Result, Stop, TESTS_FAILED, UNDETERMINED};
use crate::files::{self, Links};
use crate::terminal::Screen;

/// Maximum size of a history file in bytes, both before and after decompression.
const MAX_HISTORY_BYTES: u64 = 64 << 20;
/// Maximum number of search steps of the linearizability checker if `--steps` is not given.
const DEFAULT_MAX_STEPS: u64 = 100_000_000;

/// Checks whether the Jepsen history in `args.file` is linearizable, prints the verdict, and
/// returns the exit code.
pub(crate) fn check_history_file(args: &LinearizableArgs) -> Result<u8> {
    let page = args.html.as_deref().map(Writer::open).transpose().map_err(exit::write_failed)?;
    let name = harmless::line(&args.file.to_string_lossy());
    let text = read_history(args).map_err(|error| Stop::usage(format!("{name} {error}")))?;
    let registers =
        Registers { initial: args.initial.as_deref(), mismatch: args.check_failed_cas.as_deref() };
    let steps = args.steps.map_or(DEFAULT_MAX_STEPS, Count::get);
    let checked = match args.model {
        Model::Kv if registers.initial.or(registers.mismatch).is_some() => {
            return Err(Stop::usage(
                "`--initial` and `--check-failed-cas` work only with `--model register`",
            ));
        }
        Model::Kv => jepsen::check_kv(&text, steps),
        Model::Register => jepsen::check_register(&text, registers, steps),
    };
    let checked =
        checked.map_err(|error| Stop::usage(harmless::line(&format!("{name}: {error}"))))?;
    if checked.operations == 0 {
        return Err(Stop::usage(format!(
            "the file `{name}` contains no operations. Pass a history file that Jepsen recorded"
        )));
    }
    let (code, outcome, mut details) = match &checked.verdict {
        CheckResult::Linearizable => (PASSED, "linearizable".to_owned(), Vec::new()),
        CheckResult::Violated(violation) => (
            TESTS_FAILED,
            format!("not linearizable: {}", violation.sentence),
            violation.lines.clone(),
        ),
        CheckResult::Undetermined(limit) => {
            let reason = match limit {
                Limit::Steps => format!(
                    "the linearizability check needs more than {}. Raise the limit with `--steps`",
                    plural(steps, "search step")
                ),
                Limit::Overlap => {
                    "more than 128 completed calls on one key overlap in time, which is too many \
                     to check. Record a new history with fewer clients"
                        .to_owned()
                }
            };
            (UNDETERMINED, format!("undetermined: {reason}"), Vec::new())
        }
    };
    // If the violation involves only one operation, the assumed initial value of the register may
    // be wrong.
    let is_single_operation = matches!(
        &checked.verdict,
        CheckResult::Violated(violation) if violation.operations.len() == 1
    );
    if is_single_operation && matches!(args.model, Model::Register) && args.initial.is_none() {
        details.push(
            "the check assumed that each register starts as nil. To use another initial value, \
             pass `--initial VALUE`"
                .into(),
        );
    }
    details.push(format_counts(&checked));
    let lines: Vec<String> = details.iter().map(|line| harmless::line(line)).collect();
    let text = format!("{}\n  {}\n", harmless::line(&outcome), lines.join("\n  "));
    Screen::beside(page.as_ref()).print(&text)?;
    if let Some(page) = page {
        let replay = command_line(args);
        let passed = code == PASSED;
        let run =
            html::Run { title: &name, outcome: &outcome, passed, replay: &replay, story: &details };
        let operations = checked.shown.into_iter().map(operation_span).collect();
        let timeline =
            Timeline::from_history(operations, (code == TESTS_FAILED).then_some(&outcome));
        exit::unless_closed(page.write(html::run(&run, &timeline).as_bytes()))?;
    }
    Ok(code)
}

/// Reads the history file, and decompresses it if it is in gzip format. An error message is worded
/// so that the caller can put the file's name in front of it.
fn read_history(args: &LinearizableArgs) -> Result<String, String> {
    let mut bytes = files::bytes(&args.file, MAX_HISTORY_BYTES, Links::Followed)
        .map_err(|error| error.to_string())?;
    if bytes.starts_with(&[0x1f, 0x8b]) {
        let compressed = std::mem::take(&mut bytes);
        let mut decoder = MultiGzDecoder::new(&*compressed).take(MAX_HISTORY_BYTES + 1);
        decoder
            .read_to_end(&mut bytes)
            .map_err(|error| format!("is not a valid gzip file: {error}"))?;
        if bytes.len() as u64 > MAX_HISTORY_BYTES {
            return Err(format!(
                "exceeds the size limit of {} MiB after decompression",
                MAX_HISTORY_BYTES >> 20
            ));
        }
    }
    Ok(files::decoded(&bytes).0)
}

/// Returns the command line that repeats this linearizability check.
fn command_line(args: &LinearizableArgs) -> String {
    let model = match args.model {
        Model::Kv => "kv",
        Model::Register => "register",
    };
    let quoted =
        |text: &str| shlex::try_quote(&harmless::line(text)).unwrap_or_default().into_owned();
    let mut words = vec![quoted(&args.file.to_string_lossy()), format!("--model {model}")];
    words.extend(args.initial.as_deref().map(|value| format!("--initial={}", quoted(value))));
    let mismatch = args.check_failed_cas.as_deref();
    words.extend(mismatch.map(|value| format!("--check-failed-cas={}", quoted(value))));
    words.extend(args.steps.map(|steps| format!("--steps {}", steps.get())));
    format!("grader linearizable {}", words.join(" "))
}

/// Formats the operation counts of a history, for example "85 operations, including 16 with an
/// unknown outcome". Also reports the number of skipped lines, if there are any.
fn format_counts(Checked { operations, unknown, skipped, .. }: &Checked) -> String {
    let operations = plural(*operations as u64, "operation");
    let counts = format!("{operations}, including {unknown} with an unknown outcome");
    match *skipped as u64 {
        0 => counts,
        lines => {
            format!(
                "{counts}. Skipped {} from Jepsen's fault injector (nemesis) or from other loggers",
                plural(lines, "line")
            )
        }
    }
}

fn operation_span(Shown { client, from, to, text, is_blamed }: Shown) -> OperationSpan {
    OperationSpan { client, from_us: from, to_us: to, text, is_blamed }
}
