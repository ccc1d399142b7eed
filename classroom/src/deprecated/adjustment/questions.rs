//! Questions about when work was handed in and was due.
//!
//! A question about lateness is not asked if late work costs nothing.

use jiff::{Timestamp, ZonedDateTime};
use reports::class::{Question, Topic};

use super::Rules;
use crate::deprecated::lateness::{self, Evidence};
use crate::entry::Entry;
use crate::lateness::{Late, Lateness};
use crate::review::{Answers, doubt, id_of};
use crate::time;
use class_import_export::platforms;

/// The key of the only doubt that does not rest on times.
const DRAFT: &str = "draft";

/// A question about one row, which rests on that row's content and times.
struct Doubt {
    topic: Topic,
    /// The kind of doubt, and any further facts. Stored answers rest on this, so it stays as it is.
    key: String,
    text: String,
    if_accepted: &'static str,
    /// Whether any answer can change the grade.
    matters: bool,
}

impl Doubt {
    fn new(topic: Topic, key: &str, text: impl Into<String>, if_accepted: &'static str) -> Self {
        Self { topic, key: key.to_owned(), text: text.into(), if_accepted, matters: true }
    }

    fn only_if(self, matters: bool) -> Self {
        Self { matters, ..self }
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
            for Doubt { topic, key, text, if_accepted, matters } in doubts {
                let listed = self.submitted(&entry.id).map(|time| time.to_string());
                let facts =
                    [Some(entry.content()), due.clone(), listed].map(Option::unwrap_or_default);
                let [content, due, listed] = facts.each_ref().map(String::as_str);
                let times = if key == DRAFT { ["", ""] } else { [due, listed] };
                let facts = [&*entry.id, &key, &entry.basis(), times[0], times[1]];
                let asked = doubt(topic, &facts, &text, if_accepted);
                // Earlier versions hashed the text. Their answers move to today's id when read.
                let by_text = id_of(&[&entry.id, &text]);
                answers.add_former_id(&asked, &id_of(&[&by_text, content, due, listed]));
                answers.add_former_id(&asked, &by_text);
                if matters {
                    answers.settle(asked, &mut entry.questions);
                } else {
                    answers.waive(&asked);
                }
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
        let mut marked: Vec<&mut Entry<S>> =
            entries.iter_mut().filter(|it| is_marked(it)).collect();
        let due = late.due.timestamp().to_string();
        let mut former: Vec<String> =
            marked.iter().map(|one| format!("{} {}", one.id, one.digest)).collect();
        former.sort();
        marked.retain(|entry| {
            let has_time = self.submitted(&entry.id).or(entry.handed_in.time).is_some();
            !has_time && self.adjustment(&entry.id, &entry.handed_in).off < 1.0
        });
        let ask = |facts: &[&str], work: &str| {
            let text = format!(
                "Canvas marks {work} as late, but does not report how late. Should the work be \
                 graded as one day late? If not, pass a table with the columns `id` and \
                 `submitted` to --exceptions."
            );
            doubt(Topic::Late, facts, &text, "grade all these submissions as one day late")
        };
        let part =
            |one: &&mut Entry<S>| ask(&["marked", &one.student, &one.basis(), &due], &one.id);
        let parts: Vec<Question> = marked.iter().map(part).collect();
        let shared = answers.share(&parts, &[&former.join("\0"), &due]);
        let open = shared.open(marked);
        let asked = Question { id: shared.id, ..ask(&[], "this submission") };
        for entry in open {
            entry.questions.push(asked.clone());
        }
    }

    /// Whether Moodle has granted a new attempt for `entry`, and so hides the earlier one.
    pub fn is_reopened<S>(entry: &Entry<S>) -> bool {
        platforms::status(&entry.columns).is_some_and(|(remarks, _)| remarks.is_reopened)
            && entry.content().is_empty()
    }

    /// The due time of the submission `id`, where it is later than that of the class.
    fn extension(&self, id: &str) -> Option<&ZonedDateTime> {
        let own = self.exceptions.get(id).and_then(|exception| exception.due.as_ref());
        let due = own.or_else(|| self.listed.get(id)?.1.as_ref())?;
        (*due > self.late.as_ref()?.due).then_some(due)
    }

    fn about_absence<S>(&self, entry: &Entry<S>) -> Vec<Doubt> {
        let mut all = Vec::new();
        let is_submitted =
            platforms::status(&entry.columns).is_some_and(|(remarks, _)| remarks.is_submitted);
        if (is_submitted || self.submitted(&entry.id).is_some()) && entry.content().is_empty() {
            let source = if is_submitted { "worksheet" } else { "time in your table" };
            let text = format!(
                "The {source} says that work was submitted, and the download has none: can you \
                 download it again?"
            );
            all.push(Doubt::new(
                Topic::Upload,
                "lacking",
                text,
                "record that the student submitted nothing",
            ));
        } else if Self::is_reopened(entry) {
            let text = "Moodle has reopened it, and the download lacks the earlier attempt: is \
                        that worth nothing? If not, put its files into the download, or give \
                        `points` in the exceptions.";
            all.push(Doubt::new(Topic::Upload, "reopened", text, "give the student 0 points"));
        }
        if let Some(due) =
            self.extension(&entry.id).filter(|due| due.timestamp() > Timestamp::now())
        {
            let text =
                format!("Its extension runs until {}: can the grade wait?", time::shown(due));
            let key = format!("extended {}", due.timestamp());
            all.push(Doubt::new(
                Topic::Time,
                &key,
                text,
                "do not wait, and record that the student submitted nothing",
            ));
        }
        all
    }

    fn about_work<S>(&self, entry: &Entry<S>, are_timed: bool) -> Vec<Doubt> {
        let mut all = self.disagreements(entry);
        let exception = self.exceptions.get(&entry.id).cloned().unwrap_or_default();
        let Lateness { days, off, why } = self.lateness(&entry.id, &entry.handed_in, &exception);
        let remarks = platforms::status(&entry.columns).map(|(status, _)| status);
        let has_cost = self.late.as_ref().is_some_and(Late::has_cost);
        // A worksheet has the time of all that was handed in before it was downloaded.
        if self.late.is_some() && days.is_none() && (are_timed || remarks.is_some()) {
            let text = "Others have a time, but nothing says when this was handed in: was it on \
                        time? If not, give `submitted` in the exceptions.";
            all.push(
                Doubt::new(Topic::Late, "untimed", text, "grade the submission as on time")
                    .only_if(has_cost),
            );
        }
        let Some(remarks) = remarks else { return all };
        if remarks.is_draft {
            let text = "Moodle has it as a draft that was not submitted: does it count? If not, \
                        give `points` in the exceptions.";
            // A draft without points needs no answer, unless it hides an earlier attempt.
            let topic = if remarks.is_reopened { Topic::Upload } else { Topic::Late };
            let matters = remarks.is_reopened || off < 1.0;
            all.push(Doubt::new(topic, DRAFT, text, "grade the draft").only_if(matters));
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
            // Beside a known status, a remark can only be about the time.
            let topic = if remarks.is_submitted { Topic::Late } else { Topic::Time };
            let matters = !remarks.is_submitted || off > 0.0 || (has_cost && remarks.is_late);
            let key = format!("remark {}", remarks.unknown.join("\0"));
            all.push(Doubt::new(topic, &key, text, "ignore Moodle's remark").only_if(matters));
        } else if off > 0.0 && remarks.is_submitted && !remarks.is_late {
            let text = format!(
                "Moodle does not call it late, but it counts as {}: are `due` and `time-zone` \
                 right?",
                why.unwrap_or_default()
            );
            let key = format!("unmarked {}", days.unwrap_or_default());
            all.push(Doubt::new(Topic::Late, &key, text, "keep the late penalty"));
        } else if days == Some(0) && remarks.is_late {
            let text =
                "Moodle calls it late, but it counts as on time: are `due` and `time-zone` right?";
            all.push(
                Doubt::new(Topic::Late, "overdue", text, "grade the submission as on time")
                    .only_if(has_cost),
            );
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
                    time::shown(&time.to_zoned_datetime(late.due.time_zone().clone())),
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
            let time = platforms.time.map_or_default(|time| time.to_string());
            let key = format!("two times {time} {}", platforms.is_marked_late == Some(true));
            all.extend(differs.then(|| {
                Doubt::new(Topic::Late, &key, text, "use the submission time from the class list")
            }));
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
                let key = format!("two dues {} {}", own.timestamp(), due.timestamp());
                all.push(Doubt::new(
                    Topic::Late,
                    &key,
                    text,
                    "use the first of these two deadlines",
                ));
            }
        }
        all
    }
}
