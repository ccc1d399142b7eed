//! Writes the report in each requested format. All destinations are checked before the first run,
//! so that the results of a session are not lost because of a bad path.

mod assignment;
pub mod destinations;
mod go_places;
mod lateness;

use std::borrow::Cow;
use std::cell::Cell;
use std::env;
use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};

use grader_go::settings::Disputes;
use reports::classroom50::{self, About};
use reports::format::{Format, Options, Ungraded};
use reports::github::{Mistake, annotations};
use reports::units::plural;
use reports::{Report, Writer, gradescope, junit, visible};

use crate::cli::OutputArgs;
use crate::exit::{self, Result, Stop};
use crate::plan::BaseConfig;
use crate::plan::scoring::ScoringRules;
use crate::terminal::{self, Screen};
use lateness::LatePenalty;

/// All destinations that the report is written to.
#[derive(Debug)]
pub struct Outputs {
    files: Vec<(&'static Format, Writer)>,
    flaky: junit::Flaky,
    /// Information about the assignment, if a result file for Classroom 50 was requested.
    assignment: Option<About>,
    /// The late penalty, if Gradescope reports that the submission is late.
    lateness: Option<LatePenalty>,
    /// Which result is used if a test fails in simulation but passes on the real clock.
    disputes: Disputes,
    github: bool,
    /// Whether students may read the log and the reports, as in a CI job.
    is_public: bool,
    /// Whether hidden tests are shown even if the output is public.
    shows_hidden: bool,
    /// Whether the final report has been written. This is `true` even if some destinations could
    /// not be written.
    is_final: Cell<bool>,
}

impl Outputs {
    /// Opens and checks all report destinations. For each format, a command-line flag overrides the
    /// settings file.
    ///
    /// # Errors
    /// Fails, for example, if a destination is not writable, if two reports would go to the same
    /// destination, or if a result for Classroom 50 is requested and its owner is unknown.
    pub fn open(mut args: OutputArgs, base: &BaseConfig) -> Result<Self> {
        let settings = &base.settings;
        for (format, file) in settings.reports.iter() {
            args.files.0.entry(format.name).or_insert_with(|| file.clone());
        }
        args.github = args.github.or(settings.github);
        Self::open_from_args(args, base)
    }

    /// Opens and checks only the report destinations given on the command line. The destinations in
    /// the settings file are ignored, because they are meant for new reports.
    ///
    /// # Errors
    /// Fails in the same cases as [`open`](Self::open).
    pub fn open_from_args(args: OutputArgs, base: &BaseConfig) -> Result<Self> {
        let settings = &base.settings;
        let disputes = settings.go.disputes;
        let has_assignment = args.files.0.contains_key(classroom50::FORMAT.name);
        let assignment = has_assignment
            .then(|| assignment::resolve_details(&settings.assignment))
            .transpose()?;
        let lateness = if args.files.iter().any(|(format, _)| format.gives_points()) {
            let results = args.files.0.get(gradescope::FORMAT.name);
            LatePenalty::compute(results.map(PathBuf::as_path), &settings.late)?
        } else {
            None
        };
        let flaky = args.junit_flaky.or(settings.junit_flaky).unwrap_or_default().into();
        let mut files = Vec::new();
        for (format, path) in args.files.iter() {
            files.push((format, Writer::open(path).map_err(exit::write_failed)?));
        }
        // Write the formats that give points first, because the grading platform may kill the
        // grader at any moment.
        files.sort_by_key(|(format, _)| !format.gives_points());
        if files.iter().filter(|(_, writer)| writer.is_stdout()).count() > 1 {
            return Err(Stop::usage(
                "only one report can be written to standard output. Specify a file for each of the \
                 other reports",
            ));
        }
        for (index, (_, writer)) in files.iter().enumerate() {
            if files[..index].iter().any(|(_, other)| writer.replaces_that_of(other)) {
                let file = writer.path().display();
                let message = format!(
                    "two reports would be written to the same file, `{file}`. Choose a different \
                     file for each report"
                );
                return Err(Stop::usage(message));
            }
        }
        let github = args.github.unwrap_or(false);
        let is_public = base.has_remote_readers
            || github
            || files.iter().any(|(format, _)| format.name == classroom50::FORMAT.name);
        Ok(Self {
            is_public,
            shows_hidden: base.shows_hidden,
            files,
            flaky,
            assignment,
            lateness,
            disputes,
            github,
            is_final: Cell::new(false),
        })
    }

    /// Computes the points, subtracts the late penalty and stores the score in `report`.
    pub fn apply_score(&self, report: &mut Report, scoring: &ScoringRules) {
        // Apply the `disputes` setting here to runs that passed only in a second attempt. Merged
        // shards and stored reports skip the step that reruns failed tests on the real clock.
        match self.disputes {
            Disputes::Simulated => report.fail_replaced_runs(|test| !test.is_disputed()),
            Disputes::Real if self.gives_points() => report.dispute_replaced_runs(),
            Disputes::Real => {}
        }
        scoring.scheme.mark(report);
        if let (Some(lateness), Some(marks)) = (&self.lateness, &mut report.score) {
            lateness.apply(marks);
        }
    }

    /// Returns the stream for human-readable output. The stream is chosen so that it does not mix
    /// with a report on standard output.
    pub fn screen(&self) -> Screen {
        let on_stdout = self.files.iter().find(|(_, writer)| writer.is_stdout());
        Screen::beside(on_stdout.map(|(_, writer)| writer))
    }

    /// Returns whether the output goes to a CI job, which students may read.
    pub fn is_public(&self) -> bool {
        self.is_public
    }

    /// Returns the version of `report` to print and to write. Hidden tests are removed if students
    /// may read the output.
    pub fn visible<'a>(&self, report: &'a Report, scoring: &ScoringRules) -> Cow<'a, Report> {
        if self.shows_hidden { Cow::Borrowed(report) } else { self.for_history(report, scoring) }
    }

    /// Returns the version of `report` to store in the history. In CI, hidden tests are always
    /// removed, because a later job may show the stored session to students.
    pub fn for_history<'a>(&self, report: &'a Report, scoring: &ScoringRules) -> Cow<'a, Report> {
        let is_hidden = |id: &str| scoring.visibility(id) != gradescope::Visibility::Visible;
        if self.is_public && report.tests().any(|test| is_hidden(&test.id)) {
            Cow::Owned(visible::for_public_job(report, is_hidden))
        } else {
            Cow::Borrowed(report)
        }
    }

    /// Returns whether no report output was requested.
    pub fn is_empty(&self) -> bool {
        self.files.is_empty() && !self.github
    }

    /// Returns whether any requested format sends a score to a grading platform.
    pub fn gives_points(&self) -> bool {
        self.files.iter().any(|(format, _)| format.gives_points())
    }

    /// Writes the final report to all destinations. If the grader itself failed in a test, the
    /// files with points are removed instead of written.
    ///
    /// # Errors
    /// Fails if a destination cannot be written. The other destinations are still written. A file
    /// that cannot be written is removed, so that an interim report is not mistaken for the result.
    pub fn write(&self, report: &Report, scoring: &ScoringRules) -> Result<()> {
        let unjudged_tests = report.not_judged().count() as u64;
        let mut overall_result = Ok(());
        for (format, writer) in &self.files {
            let result = if unjudged_tests > 0 && format.gives_points() {
                writer.withdraw().map_err(exit::write_failed)
            } else {
                exit::unless_closed(writer.write(self.render(format, report, scoring).as_bytes()))
            };
            if result.is_err() {
                // Ignore a failure to remove the old file, because the cause of the write error may
                // also prevent the removal.
                let _ = writer.withdraw();
            }
            overall_result = overall_result.and(result);
        }
        self.is_final.set(true);
        if unjudged_tests > 0 && self.gives_points() {
            let tests = plural(unjudged_tests, "test");
            terminal::warn(&format!(
                "not graded: the grader had an internal error in {tests}. No file with points is \
                 written, so that the student does not lose points because of this error"
            ));
        }
        if self.github {
            let report = &*self.visible(report, scoring);
            let root = path_in_repository(report.submission.path.as_deref());
            let lines = annotations(&go_places::resolve_locations(report), &root);
            if !lines.is_empty() {
                // The job's log also has the report, so GitHub should fold these lines away.
                let folded = format!("::group::annotations\n{lines}::endgroup::\n");
                overall_result = overall_result.and(self.screen().command(&folded));
            }
            append_step_summary(&reports::github::summary(report));
        }
        overall_result
    }

    /// Returns whether the final report has been written. After that, a later error must not
    /// overwrite the report.
    pub fn has_final_report(&self) -> bool {
        self.is_final.get()
    }

    /// Writes a placeholder result before the submission is built. The placeholder remains if the
    /// grader is killed from outside.
    ///
    /// The placeholder is written only in formats that a grading platform requires, and only to
    /// destinations that a later report can overwrite.
    pub fn write_placeholder(&self) {
        let reason = "No test was run: the grader was killed before it finished building the \
                      submission. The likely cause is a time or memory limit of the grading \
                      platform";
        for (format, writer) in self.files.iter().filter(|(_, writer)| writer.replaces()) {
            if let Some(text) = self.render_ungraded(format, reason, "") {
                let _ = writer.write(text.as_bytes());
            }
        }
    }

    /// Writes a final result that says that no test was run, and gives `reason` as the explanation.
    /// The result has no points, and is written only in the formats for grading platforms.
    ///
    /// # Errors
    /// Fails if a destination cannot be written.
    pub fn write_without_tests(&self, reason: &str) -> Result<()> {
        let reason = format!("No test was run: {reason}");
        for (format, writer) in &self.files {
            if let Some(text) = self.render_ungraded(format, &reason, "") {
                exit::unless_closed(writer.write(text.as_bytes()))?;
            }
        }
        self.is_final.set(true);
        Ok(())
    }

    /// Writes an interim report to each destination that a later report can overwrite. If the
    /// grader itself failed in a test, the files with points are removed instead. Write errors are
    /// ignored here, because writing the final report detects them.
    pub fn write_interim(&self, report: &Report, scoring: &ScoringRules) {
        let is_judged = report.not_judged().next().is_none();
        for (format, writer) in self.files.iter().filter(|(_, writer)| writer.replaces()) {
            let _ = if format.gives_points() && !is_judged {
                writer.withdraw()
            } else {
                writer.write(self.render(format, report, scoring).as_bytes())
            };
        }
    }

    /// Returns whether [`write_interim`](Self::write_interim) has a file to write to.
    pub fn wants_interim(&self) -> bool {
        self.files.iter().any(|(_, writer)| writer.replaces())
    }

    /// Writes a result that explains why no test was run. If the submission is not at fault, all
    /// report files are removed instead, so that a grading platform assigns no grade.
    ///
    /// # Errors
    /// Fails if a destination cannot be written.
    pub fn write_failure(&self, stop: &Stop, session: &reports::Session) -> Result<()> {
        let reason = format!("No test was run: {}", stop.message);
        let output = anstream::adapter::strip_str(&stop.details).to_string();
        let report = Report::for_failed_build(session, &stop.message, &output);
        let mut overall_result = Ok(());
        for (format, writer) in &self.files {
            let result = if stop.defect().is_some() {
                let text = self
                    .render_ungraded(format, &reason, &output)
                    .unwrap_or_else(|| self.render(format, &report, &ScoringRules::default()));
                exit::unless_closed(writer.write(text.as_bytes()))
            } else {
                writer.withdraw().map_err(exit::write_failed)
            };
            overall_result = overall_result.and(result);
        }
        if self.github {
            let with_relative_path =
                |mistake: &Mistake| match path_in_repository(mistake.file.to_str()) {
                    outside if outside.as_os_str().is_empty() => mistake.clone(),
                    file => Mistake { file, ..mistake.clone() },
                };
            let mistakes: Vec<Mistake> = stop.mistakes.iter().map(with_relative_path).collect();
            self.screen().command(&reports::github::failure(&reason, &mistakes))?;
            if stop.defect().is_some() {
                append_step_summary(&reports::github::summary(&report));
            }
        }
        overall_result
    }

    fn render(&self, format: &Format, report: &Report, scoring: &ScoringRules) -> String {
        let points = gradescope::Options {
            scheme: &scoring.scheme,
            visibility: &|id| scoring.visibility(id),
            output: scoring.output,
            leaderboard: scoring.has_leaderboard,
        };
        let assignment = self.assignment.as_ref();
        // The formats of the grading platforms need all tests, and hide them in their own way.
        let report = if format.gives_points() {
            Cow::Borrowed(report)
        } else {
            self.visible(report, scoring)
        };
        (format.render)(&report, &Options { points, flaky: self.flaky, assignment })
    }

    /// Renders the result for a submission whose tests were not run. Returns `None` if `format` has
    /// no such result, because no grading platform requires one.
    fn render_ungraded(&self, format: &Format, reason: &str, details: &str) -> Option<String> {
        let ungraded = Ungraded { reason, details, assignment: self.assignment.as_ref() };
        format.render_ungraded.map(|render| render(&ungraded))
    }
}

/// Returns the path of a submission or one of its files, relative to the repository that GitHub has
/// checked out. Returns an empty path if it is not inside that repository.
fn path_in_repository(submission: Option<&str>) -> PathBuf {
    let workspace = env::var_os("GITHUB_WORKSPACE").map(PathBuf::from);
    let paths = submission.map(Path::new).zip(workspace.as_deref());
    let relative_path =
        paths.and_then(|(submission, workspace)| submission.strip_prefix(workspace).ok());
    relative_path.map_or_default(Path::to_owned)
}

/// Appends `text` to the summary of the GitHub Actions step. The file is not truncated, because
/// other commands of the step may have written to it.
fn append_step_summary(text: &str) {
    let Some(file) = env::var_os("GITHUB_STEP_SUMMARY") else {
        return terminal::warn(
            "cannot write the GitHub Actions job summary, because the environment variable \
             `GITHUB_STEP_SUMMARY` is not set",
        );
    };
    let open_result = File::options().append(true).create(true).open(&file);
    if let Err(error) = open_result.and_then(|mut file| file.write_all(text.as_bytes())) {
        let file = file.display();
        terminal::warn(&format!(
            "cannot write the GitHub Actions job summary to `{file}`: {error}"
        ));
    }
}
