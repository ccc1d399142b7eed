//! Questions about when work was handed in and was due.

use jiff::{Timestamp, Zoned};
use reports::class::Topic;
use reports::units::plural;

use super::Rules;
use crate::entry::Entry;
use crate::lateness::{self, Evidence, Late, Lateness};
use crate::review::{Answers, doubt};
use crate::time;
use crate::worksheet::Remarks;

/// A question about one row, which rests on that row's content and on the due time.
struct Doubt {
    topic: Topic,
    text: String,
    if_accepted: &'static str,
}

impl Doubt {
    fn new(topic: Topic, text: impl Into<String>, if_accepted: &'static str) -> Self {
        Self { topic, text: text.into(), if_accepted }
    }
}

impl Rules {
    /// Adds the questions about times and the platform's remarks to `entries`.
    pub fn ask<S>(&self, entries: &mut [Entry<S>], answers: &Answers) {
        let has_time = |entry: &&Entry<S>| {
            let is_listed = self.listed.get(&entry.id).is_some_and(|(time, _)| time.is_some());
            is_listed || entry.handed_in.time.is_some()
        };
        // Where few have a time, the course lists only those who were late.
        let handed_in = || entries.iter().filter(|entry| entry.package.is_ok());
        let are_timed = handed_in().filter(has_time).count() * 2 > handed_in().count();
        let due = self.late.as_ref().map(|late| late.due.timestamp().to_string());
        for entry in entries.iter_mut() {
            let doubts = match entry.package {
                Ok(_) => self.about_work(entry, are_timed),
                Err(_) => self.about_absence(entry),
            };
            for Doubt { topic, text, if_accepted } in doubts {
                let asked = doubt(topic, &[&entry.id, &text], &text, if_accepted);
                let listed = self.submitted(&entry.id).map(|time| time.to_string());
                let facts =
                    [Some(entry.content()), due.clone(), listed].map(Option::unwrap_or_default);
                let asked = answers.resting_on(asked, &facts.each_ref().map(String::as_str));
                answers.settle(asked, &mut entry.questions);
            }
        }
        if let Some(late) = &self.late {
            self.ask_about_marks(late, entries, answers);
        }
    }

    /// Asks one question about all work that Canvas marks as late, without saying by how much.
    fn ask_about_marks<S>(&self, late: &Late, entries: &mut [Entry<S>], answers: &Answers) {
        let is_marked = |entry: &Entry<S>| {
            entry.package.is_ok() && entry.handed_in.is_late == Some(true) && late.has_cost()
        };
        // A time for one of them leaves the answer for the others as it is.
        let marked = entries.iter().filter(|entry| is_marked(entry));
        let mut facts: Vec<String> =
            marked.map(|one| format!("{} {}", one.id, one.digest)).collect();
        let marks = plural(facts.len() as u64, "submission");
        facts.sort();
        facts.push(late.due.timestamp().to_string());
        let text = format!(
            "Canvas marks {marks} as late, and does not say by how much: is it one day? If not, \
             give a table of times, with `id` and `submitted`, as --exceptions."
        );
        let asked = doubt(Topic::Late, &[&facts.join("\0")], &text, "one day for all");
        for entry in entries.iter_mut().filter(|entry| is_marked(entry)) {
            let has_time = self.submitted(&entry.id).or(entry.handed_in.time).is_some();
            if !has_time && self.adjustment(&entry.id, &entry.handed_in).off < 1.0 {
                answers.settle(asked.clone(), &mut entry.questions);
            }
        }
    }

    /// The due time of the submission `id`, where it is later than that of the class.
    fn extension(&self, id: &str) -> Option<&Zoned> {
        let own = self.exceptions.get(id).and_then(|exception| exception.due.as_ref());
        let due = own.or_else(|| self.listed.get(id)?.1.as_ref())?;
        (*due > self.late.as_ref()?.due).then_some(due)
    }

    fn about_absence<S>(&self, entry: &Entry<S>) -> Vec<Doubt> {
        let mut all = Vec::new();
        let is_submitted = Remarks::of(&entry.columns).is_some_and(|remarks| remarks.is_submitted);
        if (is_submitted || self.submitted(&entry.id).is_some()) && entry.content().is_empty() {
            let source = if is_submitted { "worksheet" } else { "time in your table" };
            let text = format!(
                "The {source} says that work was submitted, and the download has none: can you \
                 download it again?"
            );
            all.push(Doubt::new(Topic::Upload, text, "nothing was handed in"));
        }
        if let Some(due) =
            self.extension(&entry.id).filter(|due| due.timestamp() > Timestamp::now())
        {
            let text =
                format!("Its extension runs until {}: can the grade wait?", time::shown(due));
            all.push(Doubt::new(Topic::Time, text, "no, nothing was handed in"));
        }
        all
    }

    fn about_work<S>(&self, entry: &Entry<S>, are_timed: bool) -> Vec<Doubt> {
        let mut all = self.disagreements(entry);
        let exception = self.exceptions.get(&entry.id).cloned().unwrap_or_default();
        let Lateness { days, off, why } = self.lateness(&entry.id, &entry.handed_in, &exception);
        let remarks = Remarks::of(&entry.columns);
        // A worksheet has the time of all that was handed in before it was downloaded.
        if self.late.is_some() && days.is_none() && (are_timed || remarks.is_some()) {
            let text = "Others have a time, but nothing says when this was handed in: was it on \
                        time? If not, give `submitted` in the exceptions.";
            all.push(Doubt::new(Topic::Time, text, "it was on time"));
        }
        let Some(remarks) = remarks else { return all };
        if remarks.is_draft {
            let text = "Moodle has it as a draft that was not submitted: does it count? If not, \
                        give `points` in the exceptions.";
            all.push(Doubt::new(Topic::Upload, text, "it counts"));
        }
        if exception.due.is_some() || exception.submitted.is_some() {
            return all;
        }
        if !remarks.unknown.is_empty() {
            let text = format!(
                "Moodle's remark `{}` is not understood: does it change anything? An extension \
                 can be given as `due` in the exceptions.",
                remarks.unknown.join(" - ")
            );
            all.push(Doubt::new(Topic::Time, text, "it changes nothing"));
        } else if off > 0.0 && remarks.is_submitted && !remarks.is_late {
            let text = format!(
                "Moodle does not call it late, but it counts as {}: are `due` and `time-zone` \
                 right?",
                why.unwrap_or_default()
            );
            all.push(Doubt::new(Topic::Time, text, "the penalty stands"));
        } else if days == Some(0) && remarks.is_late {
            let text =
                "Moodle calls it late, but it counts as on time: are `due` and `time-zone` right?";
            all.push(Doubt::new(Topic::Time, text, "it was on time"));
        }
        all
    }

    /// A doubt for each source that was overruled, and by which the work would lose other points.
    /// `submitted` in the exceptions is the instructor's decision between sources.
    fn disagreements<S>(&self, entry: &Entry<S>) -> Vec<Doubt> {
        let Some(late) = &self.late else { return Vec::new() };
        let exception = self.exceptions.get(&entry.id).cloned().unwrap_or_default();
        let used = self.evidence(&entry.id, &entry.handed_in, &exception);
        let off = |evidence| lateness::judge(Some(late), evidence).off;
        let (listed_time, listed_due) = self.listed.get(&entry.id).cloned().unwrap_or_default();
        let mut all = Vec::new();
        if let Some(listed) = listed_time.filter(|_| exception.submitted.is_none()) {
            let platforms = Evidence { time: entry.handed_in.time, ..used };
            let (differs, says) = match (platforms.time, platforms.is_marked_late) {
                (Some(time), _) => (
                    off(platforms).total_cmp(&off(used)).is_ne(),
                    time::shown(&time.to_zoned(late.due.time_zone().clone())),
                ),
                (None, Some(true)) => (off(platforms) > off(used), "late".to_owned()),
                (None, Some(false)) => (off(used) > 0.0, "on time".to_owned()),
                (None, None) => (false, String::new()),
            };
            let text = format!(
                "The list says that it came at {}, and the download says {says}: does the list's \
                 time count? If not, give `submitted` in the exceptions.",
                time::shown(&listed)
            );
            all.extend(differs.then(|| Doubt::new(Topic::Late, text, "the list's time counts")));
        }
        // An extension is meant to overrule the class's due time, unless it is the earlier one.
        let listed_due = listed_due.filter(|due| *due != late.due && exception.due.is_some());
        let class_due = used.due.is_some_and(|own| *own < late.due).then_some(&late.due);
        for (source, due) in [("the list", listed_due.as_ref()), ("grader.toml", class_due)] {
            let Some((due, own)) = due.zip(used.due) else { continue };
            if off(Evidence { due: Some(due), ..used }).total_cmp(&off(used)).is_ne() {
                let text = format!(
                    "It counts as due on {}, but {source} says {}: is the first right? If not, \
                     correct `due` in the exceptions.",
                    time::shown(own),
                    time::shown(due)
                );
                all.push(Doubt::new(Topic::Late, text, "the first due time counts"));
            }
        }
        all
    }
}
