//! The doubts about one upload.
//!
//! Only the platform can say which of several submissions is the latest. Any other choice is a
//! doubt, and so is everything that could be work and cannot be read.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::Metadata;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use protocol::harmless;
use reports::class::Topic;
use reports::remarks;

use super::finder::{Finder, Found, digest_of};
use super::search::{Candidate, content_hash};
use super::untested::Untested;
use super::versions::{self, Version};
use crate::unpack::archive;
use crate::unpack::kind::Kind;
use crate::upload::{Attempt, Part, Upload};
use crate::{names, platforms};
use grader_ledger::doubt::{ACCEPT, Doubt, Role, id_of};
use grader_ledger::hand_in::Assumptions;
use handin::folders::is_source;

/// The effect of accepting a choice among candidates.
const KEEP_FIRST: &str = "keep the provisional choice, which is the first above";

/// Words in the name of a folder that was put aside. They only choose the provisional package.
const BACKUPS: [&str; 6] = ["old", "backup", "bak", "copy", "orig", "original"];

/// The doubts that reading one upload has raised.
pub(crate) struct Doubts<'a, F> {
    finder: &'a F,
    assumptions: &'a Assumptions,
    /// The upload's name.
    name: String,
    /// Those for which no answer is assumed.
    pub(crate) all: Vec<Doubt>,
}

/// A piece of work that can be chosen.
struct Offer {
    name: String,
    /// A hash of its content.
    hash: String,
    path: PathBuf,
    /// The Unix time of its newest file, or 0.
    modified: i64,
    role: Role,
}

impl<'a, F: Finder> Doubts<'a, F> {
    pub(crate) fn new(finder: &'a F, assumptions: &'a Assumptions, name: String) -> Self {
        Self { finder, assumptions, name, all: Vec::new() }
    }

    /// The doubt about which of `offers` counts, without the choice [`ACCEPT`].
    fn which(&self, why: &str, offers: &[Offer]) -> Doubt {
        let hashes = offers.iter().flat_map(|offer| [&*offer.name, &offer.hash]);
        let facts: Vec<&str> = [&*self.name].into_iter().chain(hashes).collect();
        let mut doubt = Doubt::new(Topic::Upload, &facts, &format!("{why}: which one counts?"));
        for (offer, label) in offers.iter().zip(labels(offers.iter().map(|offer| &offer.name))) {
            let newest = Timestamp::from_second(offer.modified).ok().filter(|_| offer.modified > 0);
            let date =
                newest.map(|at| at.strftime(", with files up to %Y-%m-%d %H:%M").to_string());
            doubt = doubt.or(
                &label,
                &format!("grade `{label}`{}", date.unwrap_or_default()),
                offer.role,
            );
            doubt.files.push(shown(&offer.path));
        }
        doubt
    }

    /// Raises the doubt about which of `offers` counts, and returns the place of that one.
    fn pick(&mut self, why: &str, offers: &[Offer]) -> usize {
        let mut doubt = self.which(why, offers).or_accept(KEEP_FIRST);
        doubt.choices[0].role = Role::Provisional;
        self.raise(doubt).filter(|at| *at < offers.len()).unwrap_or(0)
    }

    /// Returns the place of the choice that is assumed for `doubt`, or else reports it.
    fn raise(&mut self, doubt: Doubt) -> Option<usize> {
        let assumed = self.assumptions.get(&doubt.id).and_then(|answer| doubt.position(answer));
        if assumed.is_none() {
            self.all.push(doubt);
        }
        assumed
    }

    /// Whether there is an answer to the question among `offers`, which only version 1.1 asked.
    fn has_former_answer(&mut self, offers: &[Offer]) -> bool {
        let mut doubt = self.which("", offers).or_accept("");
        doubt.choices.iter_mut().for_each(|choice| choice.role = Role::IfBetter);
        self.raise(Doubt { is_silent: true, ..doubt }).is_some()
    }

    /// `parts` with only one of the single files that have the same name.
    pub(crate) fn without_twins(&mut self, parts: &[&Part]) -> Vec<Part> {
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
                modified: 0,
                role: if it.rank == twins[0].rank { Role::IfDifferent } else { Role::IfBetter },
            };
            let has_code = |twin: &&Part| matches!(Kind::of(&twin.path), Kind::Source(_));
            let is_doubt =
                twins.len() > 1 && (is_source(name.as_ref()) || twins.iter().any(has_code));
            let options: Vec<_> = twins.iter().filter(|_| is_doubt).map(option).collect();
            let why = format!("It has {} files that were called `{name}`", twins.len());
            let differ = options.iter().any(|it| it.hash != options[0].hash);
            kept.push(twins[if differ { self.pick(&why, &options) } else { 0 }].clone());
        }
        kept
    }

    fn offers(&self, work: &[Candidate<F::Package>]) -> Vec<Offer> {
        let offer = |it: &Candidate<F::Package>| Offer {
            name: it.place.name.clone(),
            hash: it.digest(self.finder),
            path: it.place.folder.clone(),
            modified: it.place.modified,
            role: if it.place.order() == work[0].place.order() {
                Role::IfDifferent
            } else {
                Role::IfBetter
            },
        };
        work.iter().map(offer).collect()
    }

    /// Whether the instructor has chosen among `work` when version 1.1 asked, as it also did about
    /// single files beside a package.
    pub(crate) fn was_ruled_on_before(&mut self, work: &[Candidate<F::Package>]) -> bool {
        self.has_former_answer(&self.offers(work))
    }

    /// The piece of `work` that is read, in an upload whose last attempt is `latest`.
    pub(crate) fn among_work(
        &mut self,
        work: &[Candidate<F::Package>],
        latest: Attempt,
        notes: &mut Vec<String>,
    ) -> Option<Candidate<F::Package>> {
        let mut best = work.first()?;
        let is_latest = best.place.attempt == latest;
        if work.len() > 1 {
            best = &work[self.pick("It has several submissions that differ", &self.offers(work))];
        }
        if work.len() > 1 || !is_latest {
            notes.push(format!("of all that was handed in, `{}` counts", best.place.name));
        }
        for guess in &best.finds.guesses {
            let facts = format!("{guess} {}", best.digest(self.finder));
            let doubt = Doubt::new(
                Topic::Upload,
                &[&self.name, &facts],
                &format!("{guess}: is that right?"),
            );
            self.raise(doubt.or_else(Role::IfBetter).or_accept("let the score stand"));
        }
        Some(best.clone())
    }

    /// Raises a doubt about `all` untested files beside `best`, and returns those that are assumed
    /// in place of others. If `best` is no work, the doubt is also about entries that an archive
    /// `has_left_out`, and about the attempts that the platform hides.
    pub(crate) fn about_untested<'b>(
        &mut self,
        all: &'b [Untested],
        best: &Candidate<F::Package>,
        upload: &Upload,
        has_left_out: bool,
    ) -> Option<Version<'b>> {
        let untested: Vec<&Untested> = all.iter().filter(|file| !file.is_unrelated).collect();

        let quoted: Vec<String> = untested.iter().map(|file| format!("`{}`", file.name)).collect();
        let listed = remarks::listed(&quoted.iter().map(String::as_str).collect::<Vec<_>>());
        // Whoever hands in the starter has not replaced their work by accident.
        let hides_attempts = platforms::of(&upload.handed_in)
            .filter(|platform| platform.hides_attempts && !best.finds.has_any());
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
            (None, false) => format!(
                "No work was found in it, but {}'s download has only the last attempt: is there \
                 none in an earlier one? If there is, add its files to the download.",
                hides_attempts?.id
            ),
            (None, true) => return None,
        };
        // A commit and its working tree have other files, such as logs, but one question.
        let tested = if best.finds.has_any() { best.digest(self.finder) } else { String::new() };
        let facts = |files: &[&Untested]| {
            let hashes: BTreeSet<String> = files.iter().map(|file| file.hash.to_string()).collect();
            let content =
                if hashes.is_empty() { upload.content() } else { Vec::from_iter(hashes).join(" ") };
            format!("untested {tested} {content}")
        };
        let mut doubt = Doubt::new(Topic::Untested, &[&self.name, &facts(&untested)], &text);
        if untested.len() < all.len() {
            // Up to version 1.1, unrelated files were asked about, too.
            doubt = doubt.formerly(&[&self.name, &facts(&all.iter().collect::<Vec<_>>())]);
        }
        doubt.files = untested.iter().map(|file| shown(&file.path)).collect();
        let versions = versions::among(&untested);
        let labels = labels(versions.iter().map(|version| &version[0].0.name));
        for (at, (version, label)) in versions.iter().zip(&labels).enumerate() {
            doubt = doubt.or(label, &format!("test {}", versions::words(version)), Role::IfBetter);
            doubt.choices[at].may_be_incomplete = versions::may_be_incomplete(version, all);
        }
        if versions.iter().map(Vec::len).sum::<usize>() < untested.len().max(1) {
            doubt = doubt.or_else(Role::IfBetter);
        }
        let chosen = self.raise(doubt.or_accept("let the score stand"))?;
        versions.into_iter().nth(chosen)
    }

    /// Raises a doubt about each archive that was not unpacked.
    pub(crate) fn about_failures(&mut self, failures: &[String], upload: &Upload) {
        for (at, failure) in failures.iter().enumerate() {
            // The part behind the semicolon is advice for the student.
            let what = failure.rsplit_once("; ").map_or(&**failure, |(what, _)| what);
            let text =
                format!("{what}: does the score stand? If not, unpack it yourself after --repair.");
            let content = upload.content();
            let facts = [&*self.name, "not unpacked", &at.to_string(), &content];
            let files = upload.parts.iter().filter_map(|part| part.path.metadata().ok());
            let bytes: u64 = files.filter(Metadata::is_file).map(|file| file.len()).sum();
            let first_facts = [&*self.name, &format!("{what} {bytes}")];
            let mut doubt = Doubt::new(Topic::Upload, &facts, &text)
                .formerly(&[&id_of(&first_facts), &content])
                .formerly(&first_facts);
            doubt.files = upload.parts.iter().map(|part| shown(&part.path)).collect();
            self.raise(doubt.or_else(Role::IfBetter).or_accept("let the score stand"));
        }
    }

    /// The doubt about which of the packages `found` side by side in `folder` counts. If all but
    /// one are backups, that one is put first, and they no longer `have_row_each`.
    pub(crate) fn among_packages(
        &mut self,
        folder: &Path,
        found: &mut [Found<F::Package>],
        have_row_each: &mut bool,
    ) -> Option<Doubt> {
        found.get(1)?;
        let offer = |one: &Found<F::Package>| {
            let inside = names::of_path(one.path.strip_prefix(folder).unwrap_or(&one.path));
            let name = if inside.is_empty() { ".".to_owned() } else { harmless::line(&inside) };
            let hash = digest_of(one, self.finder);
            Offer { name, hash, path: one.path.clone(), modified: 0, role: Role::IfDifferent }
        };
        let mut offers: Vec<_> = found.iter().map(offer).collect();
        offers.iter().find(|offer| offer.hash != offers[0].hash)?;
        let current: Vec<usize> =
            (0..offers.len()).filter(|at| !is_backup(&offers[*at].name)).collect();
        if let [only] = current[..]
            && !self.has_former_answer(&offers)
        {
            found[..=only].rotate_right(1);
            offers[..=only].rotate_right(1);
            for offer in &mut offers {
                offer.role = Role::IfBetter;
            }
            // To accept means something else here than where each has a row.
            offers[0].hash.push_str(" first");
            *have_row_each = false;
        }
        let doubt = self.which(&format!("It has {} packages", found.len()), &offers);
        Some(match have_row_each {
            true => doubt.or(ACCEPT, "keep a row for each", Role::EachItsOwn),
            false => doubt.or_accept(KEEP_FIRST),
        })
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
