//! Decides by the grades of a row's alternatives whether a question about them matters.
//!
//! An alternative is graded only if it could change the grade. So a row that has all the points
//! that its time allows needs no further run, unless nothing says which work is the latest. If an
//! alternative could change the grade and was not graded, because the row has too many, the
//! instructor is asked.

use classroom::adjustment::Rules;
use classroom::alternatives::{Alternative, Standing};
use classroom::review::ACCEPT;
use reports::class::{HandedIn, Question, Row, Status};
use reports::score::{Scheme, Score};

use super::journal::Done;

/// A graded row, and the rules by which its alternatives get points.
pub(super) struct Weighing<'a> {
    pub(super) done: &'a Done,
    pub(super) rules: &'a Rules,
    pub(super) scheme: &'a Scheme,
}

/// The points of one piece of work, as far as they are known.
struct Worth<'a> {
    /// The points after any penalty.
    points: f64,
    is_penalized: bool,
    status: Status,
    is_doubtful: bool,
    /// The folder of the work, and the report on it.
    places: (&'a str, String),
}

impl Weighing<'_> {
    /// `question` with the points that each answer gives, unless no answer matters. `rows` has the
    /// answer and the result of each package that is graded in a row of its own, if all are.
    pub(super) fn weigh(
        &self,
        question: &Question,
        alternatives: &[&Alternative],
        rows: Option<&[(String, Row)]>,
    ) -> Option<Question> {
        let own = self.of_row(&self.done.row);
        let mut question = question.clone();
        let mut matters = false;
        let mut say = |choice: &str, words: String, worth: Option<&Worth<'_>>| {
            for answer in question.answers.iter_mut().filter(|answer| answer.choice == choice) {
                answer.meaning = format!("{} ({words})", answer.meaning);
                answer.path = worth.map(|it| it.places.0.to_owned());
                answer.report = worth.map(|it| it.places.1.clone());
            }
        };
        let mut is_tentative = false;
        if alternatives.iter().all(|it| it.standing != Standing::OwnRow) {
            say(ACCEPT, self.words(&own), Some(&own));
        }
        for alternative in alternatives {
            let (choice, standing) = (&*alternative.choice, alternative.standing);
            let is_open = self.could_matter(alternative);
            match (standing, self.tried(alternative)) {
                (Standing::Provisional, _) => say(choice, self.words(&own), Some(&own)),
                (Standing::Overruled, _) => say(choice, "you chose against it".to_owned(), None),
                (Standing::OwnRow, _) => {
                    is_tentative |= rows.is_none();
                    matters |= rows.is_none();
                    for (choice, row) in rows.unwrap_or_default() {
                        let worth = self.of_row(row);
                        matters |= worth.points.total_cmp(&own.points).is_ne();
                        say(choice, self.words(&worth), Some(&worth));
                    }
                }
                (_, Some(worth)) => {
                    matters |= worth.points > own.points
                        || (worth.points < own.points && standing == Standing::Peer)
                        || (worth.is_doubtful && is_open);
                    say(choice, self.words(&worth), Some(&worth));
                }
                (_, None) if is_open => {
                    matters = true;
                    is_tentative |= self.is_untried(alternative);
                    say(choice, "not graded".to_owned(), None);
                }
                (_, None) => {
                    say(choice, format!("at most {} points", self.most(alternative)), None);
                }
            }
        }
        matters.then_some(Question { is_tentative, ..question })
    }

    /// `question` with the points that the row has if it is accepted.
    pub(super) fn with_points(&self, mut question: Question) -> Question {
        for answer in question.answers.iter_mut().filter(|answer| answer.choice == ACCEPT) {
            let words = self.words(&self.of_row(&self.done.row));
            answer.meaning = format!("{} ({words})", answer.meaning);
        }
        question
    }

    /// Whether `alternative` can be graded, and has to be.
    pub(super) fn is_untried(&self, alternative: &Alternative) -> bool {
        matches!(alternative.standing, Standing::Rival | Standing::Peer)
            && self.could_matter(alternative)
            && !self.done.tried.iter().any(|tried| tried.is_of(alternative))
    }

    fn could_matter(&self, alternative: &Alternative) -> bool {
        let (own, most) = (self.of_row(&self.done.row).points, self.most(alternative));
        most > own || (alternative.standing == Standing::Peer && most > 0.0)
    }

    /// The points that `alternative` gets if it passes all tests.
    fn most(&self, alternative: &Alternative) -> f64 {
        self.after_penalty(self.done.row.score.of, &alternative.handed_in()).0
    }

    /// The points that are left of `points`, and whether they are fewer.
    fn after_penalty(&self, points: f64, handed_in: &HandedIn) -> (f64, bool) {
        let off = self.rules.adjustment(&self.done.row.id, handed_in).off;
        (Score { points: points * (1.0 - off), of: 0.0 }.rounded().points, off * points > 0.0)
    }

    fn of_row<'b>(&self, row: &'b Row) -> Worth<'b> {
        let earned = row.earned.unwrap_or(row.score.points);
        let (points, is_penalized) = self.after_penalty(earned, &row.handed_in);
        let places = (&*row.path, format!("{}/report.txt", row.reports));
        Worth { points, is_penalized, status: row.status, is_doubtful: false, places }
    }

    /// The best result of `alternative`, if it was graded.
    fn tried(&self, alternative: &Alternative) -> Option<Worth<'_>> {
        let outcomes = &self.done.tried.iter().find(|tried| tried.is_of(alternative))?.outcomes;
        let is_doubtful = outcomes.iter().any(|outcome| outcome.is_doubtful);
        let all = outcomes.iter().rev().map(|outcome| {
            let earned = self.scheme.score(&outcome.counts).rounded().points;
            let (points, is_penalized) = self.after_penalty(earned, &outcome.handed_in());
            let places = (&*outcome.path, outcome.report.clone());
            Worth { points, is_penalized, status: outcome.status, is_doubtful, places }
        });
        all.max_by(|a, b| a.points.total_cmp(&b.points))
    }

    /// "3 of 4 points".
    fn words(&self, worth: &Worth<'_>) -> String {
        let points = format!("{} of {} points", worth.points, self.done.row.score.of);
        let penalty = if worth.is_penalized { " after the penalty" } else { "" };
        match worth.status {
            Status::Graded if worth.is_doubtful => format!("{points}{penalty}, or more"),
            Status::Graded => format!("{points}{penalty}"),
            status => format!("{points}{penalty}: {status}"),
        }
    }
}
