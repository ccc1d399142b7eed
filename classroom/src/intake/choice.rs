//! The questions about one upload.
//!
//! Only the platform can say which of several submissions is the latest. Any other choice is a
//! question, and so is everything that could be work and cannot be read.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::Metadata;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use protocol::harmless;
use reports::class::{Platform, Question, Topic};
use reports::remarks;

use super::archive;
use super::finder::{Finder, Found, digest_of};
use super::folders::is_source;
use super::kind::Kind;
use super::search::{Candidate, content_hash};
use super::untested::Untested;
use super::upload::{Attempt, Part, Upload};
use super::versions::{self, Version};
use crate::alternatives::{Alternative, Alternatives, Asker, Standing};
use crate::names;
use crate::review::{ACCEPT, answer, doubt, id_of, question};

/// The effect of accepting a choice among candidates.
const KEEP_FIRST: &str = "keep the provisional choice, which is the first above";

/// Words in the name of a folder that was put aside. They only choose the provisional package.
const BACKUPS: [&str; 6] = ["old", "backup", "bak", "copy", "orig", "original"];

/// The choices within one upload.
pub(super) struct Choice<'a, F> {
    finder: &'a F,
    asker: Asker<'a>,
    /// The upload's name.
    name: String,
    /// The questions that have no answer yet, and the work that their answers would let count.
    pub(super) questions: Vec<Question>,
    pub(super) alternatives: Alternatives,
}

/// A piece of work that can be chosen.
struct Offer {
    name: String,
    /// A hash of its content.
    hash: String,
    path: PathBuf,
    attempt: Attempt,
    /// The Unix time of its newest file, or 0.
    modified: i64,
    /// How it stands to the first offer.
    standing: Standing,
}

impl<'a, F: Finder> Choice<'a, F> {
    pub(super) fn new(finder: &'a F, asker: Asker<'a>, name: String) -> Self {
        Self { finder, asker, name, questions: Vec::new(), alternatives: Alternatives::default() }
    }

    fn facts<'b>(&'b self, offers: &'b [Offer]) -> Vec<&'b str> {
        let hashes = offers.iter().flat_map(|offer| [&*offer.name, &offer.hash]);
        [&*self.name].into_iter().chain(hashes).collect()
    }

    /// Asks which of `offers` counts. Returns the place of the one that was chosen, and none where
    /// all stays as it is.
    fn pick(&mut self, why: &str, offers: &[Offer], kept: &str) -> Option<usize> {
        let text = format!("{why}: which one counts?");
        let mut asked = question(Topic::Upload, &self.facts(offers), &text);
        let labels = labels(offers.iter().map(|offer| &offer.name));
        let mut alternatives = Vec::new();
        for (offer, label) in offers.iter().zip(&labels) {
            let newest = Timestamp::from_second(offer.modified).ok().filter(|_| offer.modified > 0);
            let date =
                newest.map(|it| it.strftime(", with files up to %Y-%m-%d %H:%M").to_string());
            let meaning = format!("grade `{label}`{}", date.unwrap_or_default());
            asked.answers.push(answer(label, &meaning));
            asked.files.push(shown(&offer.path));
            let is_first = alternatives.is_empty() && offer.standing != Standing::OwnRow;
            let standing = if is_first { Standing::Provisional } else { offer.standing };
            let alternative = Alternative::new(&asked, label, standing);
            alternatives.push(Alternative { attempt: offer.attempt, ..alternative });
        }
        asked.answers.push(answer(ACCEPT, kept));
        let choice = self.settle(asked, alternatives)?;
        labels.iter().position(|label| *label == choice)
    }

    /// The answer to `asked`. Without one, it is open, with these `alternatives`.
    fn settle(&mut self, asked: Question, alternatives: Vec<Alternative>) -> Option<String> {
        let choice = self.asker.settle(asked, &mut self.questions);
        self.alternatives.all.extend(alternatives.into_iter().filter(|_| choice.is_none()));
        choice
    }

    /// Notes the `provisional` work, if an answer has `chosen`.
    fn note_basis(&mut self, chosen: Option<usize>, provisional: &Candidate<F::Package>) {
        if chosen.is_some() && provisional.finds.has_any() {
            self.alternatives.basis.get_or_insert_with(|| provisional.digest(self.finder));
        }
    }

    /// `parts` with only one of the single files that have the same name.
    pub(super) fn without_twins(&mut self, parts: &[&Part]) -> Vec<Part> {
        let is_single = |it: &&Part| it.path.is_file() && !archive::is_archive(&it.path);
        let (files, others): (Vec<&Part>, Vec<&Part>) = parts.iter().copied().partition(is_single);
        let mut by_name = BTreeMap::<&str, Vec<&Part>>::new();
        for file in files {
            by_name.entry(&file.name).or_default().push(file);
        }
        let mut kept: Vec<Part> = others.into_iter().cloned().collect();
        for (name, mut twins) in by_name {
            twins.sort_by_key(|it| u64::MAX - it.rank);
            let option = |it: &&Part| Offer {
                name: it.shown(),
                hash: content_hash(&it.path).to_string(),
                path: it.path.clone(),
                attempt: it.attempt,
                modified: 0,
                standing: if it.rank == twins[0].rank { Standing::Peer } else { Standing::Rival },
            };
            let has_code = |twin: &&Part| matches!(Kind::of(&twin.path), Kind::Source(_));
            let is_doubt =
                twins.len() > 1 && (is_source(name.as_ref()) || twins.iter().any(has_code));
            let options: Vec<_> = twins.iter().filter(|_| is_doubt).map(option).collect();
            let why = format!("It has {} files that were called `{name}`", twins.len());
            let differ = options.iter().any(|it| it.hash != options[0].hash);
            let chosen = differ.then(|| self.pick(&why, &options, KEEP_FIRST));
            kept.push(twins[chosen.flatten().unwrap_or(0)].clone());
        }
        kept
    }

    fn offers(&self, work: &[Candidate<F::Package>]) -> Vec<Offer> {
        let offer = |it: &Candidate<F::Package>| Offer {
            name: it.place.name.clone(),
            hash: it.digest(self.finder),
            path: it.place.folder.clone(),
            attempt: it.place.attempt,
            modified: it.place.modified,
            standing: if it.place.order() == work[0].place.order() {
                Standing::Peer
            } else {
                Standing::Rival
            },
        };
        work.iter().map(offer).collect()
    }

    /// Whether the instructor has chosen among `work` when version 1.1 asked, as it also did about
    /// an attempt that is too late, and about single files beside a package.
    pub(super) fn was_answered(&self, work: &[Candidate<F::Package>]) -> bool {
        self.asker.answers.former(&id_of(&self.facts(&self.offers(work)))).is_some()
    }

    /// The piece of `work` that counts, in an upload whose last attempt is `latest`.
    pub(super) fn among_work(
        &mut self,
        work: &[Candidate<F::Package>],
        latest: Attempt,
        notes: &mut Vec<String>,
    ) -> Option<Candidate<F::Package>> {
        let mut best = work.first()?;
        let is_latest = best.place.attempt == latest;
        if work.len() > 1 {
            let chosen =
                self.pick("It has several submissions that differ", &self.offers(work), KEEP_FIRST);
            self.note_basis(chosen, &work[0]);
            best = &work[chosen.unwrap_or(0)];
        } else if !is_latest {
            let text = "The latest attempt has no submission: does an earlier one count?";
            let facts = [&*self.name, &best.digest(self.finder)];
            let asked = doubt(Topic::Upload, &facts, text, "the earlier attempt counts");
            let unknown = Alternative::new(&asked, "", Standing::Unknown);
            self.settle(asked, vec![Alternative { attempt: latest, ..unknown }]);
        }
        if work.len() > 1 || !is_latest {
            notes.push(format!("of all that was handed in, `{}` counts", best.place.name));
        }
        for guess in &best.finds.guesses {
            let (facts, text) = (
                format!("{guess} {}", best.digest(self.finder)),
                format!("{guess}: is that right?"),
            );
            let asked = doubt(Topic::Upload, &[&self.name, &facts], &text, "let the score stand");
            self.settle(asked, Vec::new());
        }
        Some(best.clone())
    }

    /// Asks about `all` untested files beside `best`, and returns those that are to be tested in
    /// place of others. If `best` is no work, it also asks about entries that an archive
    /// `has_left_out`, and about the attempts that Canvas leaves out.
    pub(super) fn ask_about_untested<'b>(
        &mut self,
        all: &'b [Untested],
        best: &Candidate<F::Package>,
        upload: &Upload,
        has_left_out: bool,
    ) -> Option<Version<'b>> {
        let untested: Vec<&Untested> = all.iter().filter(|file| !file.is_unrelated).collect();
        self.alternatives.untested.extend(untested.iter().map(|file| file.hash));
        let quoted: Vec<String> = untested.iter().map(|file| format!("`{}`", file.name)).collect();
        let listed = remarks::listed(&quoted.iter().map(String::as_str).collect::<Vec<_>>());
        let is_canvas = upload.handed_in.platform == Some(Platform::Canvas);
        let text = match (listed, best.finds.is_work) {
            (Some(files), true) if untested.iter().all(|file| file.is_overwritten) => format!(
                "The student wrote code in {files}, but your folder of tests replaces that: does \
                 the score stand? If not, take yours out, and grade into another --out."
            ),
            (Some(files), true) => format!(
                "It has {files}, which could be work and is not tested: does the score stand? If \
                 not, choose what is tested, or use --repair."
            ),
            (Some(files), false) => {
                format!(
                    "No work was found in it, but it has {files}: is it worth nothing? If not, \
                 choose what is tested, or use --repair."
                )
            }
            (None, false) if has_left_out => {
                "No work was found in it, but some entries were not unpacked: is it worth nothing?"
                    .to_owned()
            }
            (None, false) if is_canvas => {
                "No work was found in it, but Canvas's download has only the last attempt: is \
                 there none in an earlier one? If there is, add its files to the download."
                    .to_owned()
            }
            (None, _) => return None,
        };
        // A commit and its working tree have other files, such as logs, but one question.
        let tested = if best.finds.has_any() { best.digest(self.finder) } else { String::new() };
        let facts = |files: &[&Untested]| {
            let hashes: BTreeSet<String> = files.iter().map(|file| file.hash.to_string()).collect();
            let content =
                if hashes.is_empty() { upload.content() } else { Vec::from_iter(hashes).join(" ") };
            format!("untested {tested} {content}")
        };
        let mut asked = question(Topic::Untested, &[&self.name, &facts(&untested)], &text);
        if untested.len() < all.len() {
            // Up to version 1.1, unrelated files were asked about, too.
            let former = id_of(&[&self.name, &facts(&all.iter().collect::<Vec<_>>())]);
            self.asker.answers.add_former_id(&asked, &former);
        }
        asked.files = untested.iter().map(|file| shown(&file.path)).collect();
        let mut versions = versions::among(&untested);
        let labels = labels(versions.iter().map(|version| &version[0].0.name));
        let mut alternatives = Vec::new();
        for (version, label) in versions.iter().zip(&labels) {
            asked.answers.push(answer(label, &format!("test {}", versions::words(version))));
            let may_be_incomplete = versions::may_be_incomplete(version, all);
            let alternative = Alternative::new(&asked, label, Standing::Rival);
            alternatives.push(Alternative { may_be_incomplete, ..alternative });
        }
        asked.answers.push(answer(ACCEPT, "let the score stand"));
        if versions.is_empty() || versions.iter().map(Vec::len).sum::<usize>() < untested.len() {
            alternatives.push(Alternative::new(&asked, "", Standing::Unknown));
        }
        // Without work, the upload's time may not be that of the files in question.
        for alternative in alternatives.iter_mut().filter(|_| best.finds.is_work) {
            alternative.attempt = best.place.attempt;
        }
        let choice = self.settle(asked, alternatives)?;
        let chosen = labels.iter().position(|label| *label == choice);
        self.note_basis(chosen, best);
        Some(versions.swap_remove(chosen?))
    }

    /// Asks about the archives that were not unpacked. They matter only if `best` loses points.
    pub(super) fn ask_about_failures(
        &mut self,
        failures: &[String],
        upload: &Upload,
        best: Option<&Candidate<F::Package>>,
    ) {
        for (at, failure) in failures.iter().enumerate() {
            // The part behind the semicolon is advice for the student.
            let what = failure.rsplit_once("; ").map_or(&**failure, |(what, _)| what);
            let text =
                format!("{what}: does the score stand? If not, unpack it yourself after --repair.");
            let content = upload.content();
            let facts = [&*self.name, "not unpacked", &at.to_string(), &content];
            let mut asked = doubt(Topic::Upload, &facts, &text, "let the score stand");
            asked.files = upload.parts.iter().map(|part| shown(&part.path)).collect();
            let files = upload.parts.iter().filter_map(|part| part.path.metadata().ok());
            let bytes: u64 = files.filter(Metadata::is_file).map(|file| file.len()).sum();
            let first = id_of(&[&self.name, &format!("{what} {bytes}")]);
            for former in [id_of(&[&first, &content]), first] {
                self.asker.answers.add_former_id(&asked, &former);
            }
            let unknown = Alternative::new(&asked, "", Standing::Unknown);
            let unknown = best.map(|best| Alternative { attempt: best.place.attempt, ..unknown });
            self.settle(asked, Vec::from_iter(unknown));
        }
    }

    /// Keeps only the chosen one of the packages `found` side by side in `folder`, and returns the
    /// folders of the others.
    pub(super) fn among_packages(
        &mut self,
        folder: &Path,
        found: &mut Vec<Found<F::Package>>,
        attempt: Attempt,
        has_one_row: bool,
    ) -> Vec<PathBuf> {
        if found.len() == 1 {
            return Vec::new();
        }
        let standing = if has_one_row { Standing::Peer } else { Standing::OwnRow };
        let offer = |one: &Found<F::Package>| {
            let inside = names::of_path(one.path.strip_prefix(folder).unwrap_or(&one.path));
            let name = if inside.is_empty() { ".".to_owned() } else { harmless::line(&inside) };
            let (hash, path) = (digest_of(one, self.finder), one.path.clone());
            Offer { name, hash, path, attempt, modified: 0, standing }
        };
        let mut offers: Vec<_> = found.iter().map(offer).collect();
        let differ = offers.iter().any(|it| it.hash != offers[0].hash);
        let current: Vec<usize> =
            (0..offers.len()).filter(|at| !is_backup(&offers[*at].name)).collect();
        let is_new = || self.asker.answers.former(&id_of(&self.facts(&offers))).is_none();
        let has_one_row = match current[..] {
            [only] if differ && is_new() => {
                found[..=only].rotate_right(1);
                offers[..=only].rotate_right(1);
                for offer in &mut offers {
                    offer.standing = Standing::Rival;
                }
                // To accept means something else here than where each has a row.
                offers[0].hash.push_str(" first");
                true
            }
            _ => has_one_row,
        };
        let why = format!("It has {} packages", found.len());
        let kept = if has_one_row { KEEP_FIRST } else { "keep a row for each" };
        let chosen = differ.then(|| self.pick(&why, &offers, kept)).flatten();
        let Some(chosen) = chosen.or(has_one_row.then_some(0)) else { return Vec::new() };
        if has_one_row && chosen > 0 {
            self.alternatives.basis.get_or_insert_with(|| digest_of(&found[0], self.finder));
        }
        let chosen = found.remove(chosen);
        std::mem::replace(found, vec![chosen]).into_iter().map(|one| one.path).collect()
    }
}

/// The answers that stand for `names`: each its own, and none of them [`ACCEPT`].
fn labels<'a>(names: impl Iterator<Item = &'a String>) -> Vec<String> {
    let mut labels: Vec<String> = Vec::new();
    for (at, name) in names.map(|name| names::plain(name)).enumerate() {
        let is_taken = name == ACCEPT || labels.contains(&name);
        labels.push(if is_taken { format!("{name} ({})", at + 1) } else { name });
    }
    labels
}

fn is_backup(folder: &str) -> bool {
    let mut words = folder.split(|letter: char| !letter.is_alphabetic());
    words.any(|word| BACKUPS.iter().any(|backup| word.eq_ignore_ascii_case(backup)))
}

fn shown(path: &Path) -> String {
    crate::files::absolute(path).to_string_lossy().into_owned()
}
