//! Where reports go, format by format. All places are looked at before the first run, so that
//! nothing is graded in vain.

mod assignment;
mod go_places;
mod lateness;

use std::borrow::Cow;
use std::cell::Cell;
use std::env;
use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};

use go_labs::settings::Disputes;
use reports::classroom50::{self, About};
use reports::format::{Format, Options, Ungraded};
use reports::github::{Mistake, annotations};
use reports::remarks::Subject;
use reports::units::plural;
use reports::{Report, Writer, github_classroom, gradescope, junit, visible};

use crate::cli::OutputArgs;
use crate::exit::{self, Defect, Result, Stop};
use crate::plan::marking::Marking;
use crate::settings::Settings;
use crate::terminal::{self, Screen};
use lateness::Lateness;

/// All places that reports go to.
#[derive(Debug)]
pub struct Outputs {
    files: Vec<(&'static Format, Writer)>,
    flaky: junit::Flaky,
    /// The assignment, where a result for Classroom 50 is wanted.
    assignment: Option<About>,
    /// The cost of being late, where Gradescope says that the submission is.
    lateness: Option<Lateness>,
    /// The clock that counts where a pass has replaced a simulated failure.
    disputes: Disputes,
    github: bool,
    /// Whether the report of all runs was written, wherever it could be.
    is_final: Cell<bool>,
}

impl Outputs {
    /// Looks at all places: those that were typed, and else those in the settings file.
    ///
    /// # Errors
    /// When one cannot be written, two are standard output, or it is not known whose result it
    /// would be.
    pub fn open(mut args: OutputArgs, settings: &Settings) -> Result<Self> {
        for (format, file) in settings.reports.iter() {
            args.files.0.entry(format.name).or_insert_with(|| file.clone());
        }
        args.github = args.github.or(settings.github);
        Self::typed(args, settings)
    }

    /// Looks at the places that were typed, and at no others: those in the settings file are for
    /// new reports.
    ///
    /// # Errors
    /// As [`open`](Self::open).
    pub fn typed(args: OutputArgs, settings: &Settings) -> Result<Self> {
        let disputes = settings.go.disputes;
        let has_assignment = args.files.0.contains_key(classroom50::FORMAT.name);
        let assignment =
            has_assignment.then(|| assignment::about(&settings.assignment)).transpose()?;
        let lateness = if args.files.iter().any(|(format, _)| format.gives_points()) {
            let results = args.files.0.get(gradescope::FORMAT.name);
            Lateness::find(results.map(PathBuf::as_path), &settings.late)?
        } else {
            None
        };
        let flaky = args.junit_flaky.or(settings.junit_flaky).unwrap_or_default().into();
        let mut files = Vec::new();
        for (format, path) in args.files.iter() {
            files.push((format, Writer::open(path).map_err(exit::write_failed)?));
        }
        // Points are written first: a platform may end the grader at any moment.
        files.sort_by_key(|(format, _)| !format.gives_points());
        if files.iter().filter(|(_, writer)| writer.is_stdout()).count() > 1 {
            return Err(Stop::usage("only one report can go to standard output"));
        }
        let settings = settings.file.as_ref().and_then(|file| file.path.canonicalize().ok());
        for (number, (_, writer)) in files.iter().enumerate() {
            if settings.is_some() && writer.path().canonicalize().ok() == settings {
                let file = writer.path().display();
                let why = format!("a report would replace {file}, which has the settings");
                return Err(Stop::usage(why));
            }
            if files[..number].iter().any(|(_, other)| writer.replaces_that_of(other)) {
                let file = writer.path().display();
                let why = format!("two reports would go to {file}; each needs a file of its own");
                return Err(Stop::usage(why));
            }
        }
        let github = args.github.unwrap_or(false);
        Ok(Self {
            files,
            flaky,
            assignment,
            lateness,
            disputes,
            github,
            is_final: Cell::new(false),
        })
    }

    /// Writes points into `report`, less the cost of being late.
    pub fn mark(&self, report: &mut Report, marking: &Marking) {
        // Merged shards and stored reports have had no second opinion.
        match self.disputes {
            Disputes::Simulated => report.fail_replaced_runs(|test| !test.is_disputed()),
            Disputes::Real if self.gives_points() => report.dispute_replaced_runs(),
            Disputes::Real => {}
        }
        marking.scheme.mark(report);
        if let (Some(lateness), Some(marks)) = (&self.lateness, &mut report.score) {
            lateness.apply(marks);
        }
    }

    /// The screen for people: beside a report on standard output.
    pub fn screen(&self) -> Screen {
        let on_stdout = self.files.iter().find(|(_, writer)| writer.is_stdout());
        Screen::beside(on_stdout.map(|(_, writer)| writer))
    }

    /// Whether the screen is the log of a job on GitHub, which students can read.
    pub fn has_public_log(&self) -> bool {
        let on_github = [classroom50::FORMAT.name, github_classroom::FORMAT.name];
        self.github || self.files.iter().any(|(format, _)| on_github.contains(&format.name))
    }

    /// `report` as the screen may show it: without hidden tests, if students can read that.
    pub fn for_screen<'a>(&self, report: &'a Report, marking: &Marking) -> Cow<'a, Report> {
        let is_hidden = |id: &str| marking.visibility(id) != gradescope::Visibility::Visible;
        if !self.has_public_log() || !report.tests().any(|test| is_hidden(&test.id)) {
            return Cow::Borrowed(report);
        }
        let mut shown = visible::without(report, is_hidden);
        shown.add_note("hidden tests count, but are not shown here", Subject::Session);
        Cow::Owned(shown)
    }

    /// Whether nothing is written.
    pub fn is_empty(&self) -> bool {
        self.files.is_empty() && !self.github
    }

    /// Whether points count.
    pub fn gives_points(&self) -> bool {
        self.files.iter().any(|(format, _)| format.gives_points())
    }

    /// Writes the report to all places.
    ///
    /// # Errors
    /// When one does not take it; the others have theirs then. A result that cannot be written is
    /// taken away: an earlier one would be taken for it.
    pub fn write(&self, report: &Report, marking: &Marking) -> Result<()> {
        let unknown = report.not_judged().count() as u64;
        let mut written = Ok(());
        for (format, writer) in &self.files {
            let one = if unknown > 0 && format.gives_points() {
                writer.withdraw().map_err(exit::write_failed)
            } else {
                exit::unless_closed(writer.write(self.render(format, report, marking).as_bytes()))
            };
            if one.is_err() && format.gives_points() {
                // It may be in the way of the new one and of its end.
                let _ = writer.withdraw();
            }
            written = written.and(one);
        }
        self.is_final.set(true);
        if unknown > 0 && self.gives_points() {
            let tests = plural(unknown, "test");
            terminal::warn(&format!(
                "not graded: the grader itself failed in {tests}; no result is written, so that \
                 nobody loses points because of it"
            ));
        }
        if self.github {
            let report = &*self.for_screen(report, marking);
            let root = in_repository(report.submission.path.as_deref());
            let lines = annotations(&go_places::from_submission(report), &root);
            written = written.and(self.screen().command(&lines));
            summarize(&reports::github::summary(report));
        }
        written
    }

    /// Whether the places have the report of all runs, so that nothing that goes wrong afterwards
    /// may replace it.
    pub fn are_final(&self) -> bool {
        self.is_final.get()
    }

    /// Writes what is known before the submission is built to each place where somebody waits for a
    /// result and a later one replaces it: should the grader be ended from outside, it stays.
    pub fn write_begin(&self) {
        let reason = "No test was run: the grader was stopped from outside, by a limit on time or \
                      memory, before the submission was built";
        for (format, writer) in self.files.iter().filter(|(_, writer)| writer.replaces()) {
            if let Some(text) = self.render_ungraded(format, reason, "") {
                let _ = writer.write(text.as_bytes());
            }
        }
    }

    /// Writes what is known so far to each place where a later report replaces it. What stands in
    /// the way is told with the last one.
    pub fn write_interim(&self, report: &Report, marking: &Marking) {
        let is_judged = report.not_judged().next().is_none();
        for (format, writer) in self.files.iter().filter(|(_, writer)| writer.replaces()) {
            let _ = if format.gives_points() && !is_judged {
                writer.withdraw()
            } else {
                writer.write(self.render(format, report, marking).as_bytes())
            };
        }
    }

    /// Tells who waits for a result that there is none, and why. Unless the submission is at
    /// fault, a platform finds no result at all, and gives no points.
    ///
    /// # Errors
    /// When a place does not take it.
    pub fn write_failure(&self, stop: &Stop) -> Result<()> {
        let reason = format!("No test was run: {}", stop.message);
        let output = anstream::adapter::strip_str(&stop.details).to_string();
        for (format, writer) in &self.files {
            if stop.defect().is_none() && format.gives_points() {
                writer.withdraw().map_err(exit::write_failed)?;
                continue;
            }
            match self.render_ungraded(format, &reason, &output) {
                Some(text) => exit::unless_closed(writer.write(text.as_bytes()))?,
                // A report of an earlier submission would be taken for one of this.
                None if stop.defect().is_some_and(Defect::is_of_build) => {
                    writer.withdraw().map_err(exit::write_failed)?;
                }
                None => {}
            }
        }
        if self.github {
            let inside = |mistake: &Mistake| match in_repository(mistake.file.to_str()) {
                outside if outside.as_os_str().is_empty() => mistake.clone(),
                file => Mistake { file, ..mistake.clone() },
            };
            let mistakes: Vec<Mistake> = stop.mistakes.iter().map(inside).collect();
            self.screen().command(&reports::github::failure(&reason, &mistakes))?;
        }
        Ok(())
    }

    fn render(&self, format: &Format, report: &Report, marking: &Marking) -> String {
        let points = gradescope::Options {
            scheme: &marking.scheme,
            visibility: &|id| marking.visibility(id),
            output: marking.output,
            leaderboard: marking.leaderboard,
        };
        let assignment = self.assignment.as_ref();
        (format.render)(report, &Options { points, flaky: self.flaky, assignment })
    }

    /// The result of a submission of which no test was run, where a platform waits for one.
    fn render_ungraded(&self, format: &Format, reason: &str, details: &str) -> Option<String> {
        let ungraded = Ungraded { reason, details, assignment: self.assignment.as_ref() };
        format.render_ungraded.map(|render| render(&ungraded))
    }
}

/// The path of a submission, or of a file of it, inside the repository that GitHub has checked out;
/// empty where it is not inside one.
fn in_repository(submission: Option<&str>) -> PathBuf {
    let workspace = env::var_os("GITHUB_WORKSPACE").map(PathBuf::from);
    let inside = submission.map(Path::new).zip(workspace.as_deref());
    let inside = inside.and_then(|(submission, workspace)| submission.strip_prefix(workspace).ok());
    inside.map(Path::to_owned).unwrap_or_default()
}

/// Adds to the summary of the step. Other commands of the step may have written to it.
fn summarize(text: &str) {
    let Some(file) = env::var_os("GITHUB_STEP_SUMMARY") else {
        return terminal::warn("GITHUB_STEP_SUMMARY is not set, so there is no summary");
    };
    let opened = File::options().append(true).create(true).open(&file);
    if let Err(error) = opened.and_then(|mut file| file.write_all(text.as_bytes())) {
        let file = file.display();
        terminal::warn(&format!("cannot write the step's summary {file}: {error}"));
    }
}
