//! Finds the earlier labs of the term.
//!
//! Each grades folder stores the labs that were named with `--earlier`. These links are followed
//! recursively, so it is enough to name the previous lab. If several folders contain gradings of
//! the same lab, the folder with the fewest links from this lab is used.

pub(crate) mod links;
pub(crate) mod nearby;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use class_import_export::platforms::{self, Importer};
use reports::class::Class;

use crate::exit::{Result, Stop};
use crate::plan::ClassPlan;
pub(crate) use links::{GraceBalance, StoredTerm};
use links::{Link, canonical};
use nearby::OtherLab;

/// The lab that is being graded, and the labs that came before it in the term (semester).
pub(crate) struct Term {
    /// The fields to store in this lab's `ledger.json`.
    pub(crate) stored: StoredTerm,
    /// The earlier labs, sorted so that each lab comes after its own earlier labs. Empty if the
    /// current lab has no grace days.
    pub(crate) labs: Vec<EarlierLab>,
    /// A lab may have several grades folders, and only one of them is used. Maps the name of each
    /// ignored folder to the name of the folder that is used instead.
    pub(crate) duplicates: BTreeMap<String, String>,
    /// The earlier labs, and the other labs of the course whose grades folders are nearby.
    pub(crate) other_labs: Vec<OtherLab>,
}

#[derive(Default)]
pub(crate) struct EarlierLab {
    /// Identifies the lab within one `Term`. The number says nothing about the order of the labs.
    pub(crate) number: usize,
    /// The canonical path of the grades folder.
    pub(crate) folder: PathBuf,
    /// The lab's name in messages. It is the last part of the folder's path, and is long enough to
    /// differ from the names of the other labs.
    pub(crate) display_name: String,
    /// Whether the lab was graded with the setting `grace-days`.
    pub(crate) has_grace_days: bool,
    /// Whether the lab's exceptions have changed since it was graded, or its last export failed.
    pub(crate) is_stale: bool,
    /// The `number` of each lab that comes before this lab. This includes the labs in
    /// `named_numbers`, their earlier labs, and so on.
    pub(crate) earlier_numbers: BTreeSet<usize>,
    /// See [`StoredTerm::grace_before_lab`].
    pub(crate) grace_before_lab: Option<BTreeMap<String, GraceBalance>>,
    lab_id: Option<String>,
    suites: BTreeSet<String>,
    /// The `number` of each lab that the instructor listed as an earlier lab of this lab, with
    /// `--earlier` or in the settings.
    named_numbers: Vec<usize>,
}

/// The labs that have been found so far.
struct LabSearch {
    /// The labs, indexed by their numbers. The lab that is being graded has the number `THIS_LAB`.
    labs: Vec<EarlierLab>,
    /// Maps each ignored, duplicate grades folder of a lab to the number of the lab that is used
    /// instead.
    duplicates: BTreeMap<PathBuf, usize>,
}

const THIS_LAB: usize = 0;

impl Term {
    /// Determines the ID of the lab in `plan`, and finds its earlier labs. Fails if the lab has
    /// grace days, and the earlier labs are not specified, are missing or form a cycle.
    pub(crate) fn open(plan: &ClassPlan) -> Result<Self> {
        let out = canonical(&plan.out_folder);
        let mut gradings = Vec::new();
        for folder in [&out].into_iter().chain(&plan.merge) {
            gradings.push((canonical(folder), StoredTerm::read(folder)?));
        }
        let lab_id = gradings.iter().find_map(|(_, term)| term.lab_id.clone());
        let lab_id = lab_id.or_else(|| Some(links::new_lab_id(&out)));
        let this_lab =
            EarlierLab { folder: out.clone(), lab_id: lab_id.clone(), ..EarlierLab::default() };
        let mut search = LabSearch { labs: vec![this_lab], duplicates: BTreeMap::new() };
        let remembered = gradings.iter().find(|(_, term)| term.earlier_labs.is_some());
        let links = match (&plan.earlier_labs, remembered) {
            (Some(folders), _) => Some(search.links_to_named(folders)?),
            (None, Some((folder, term))) => Some(term.links(folder, &[])?),
            (None, None) => None,
        };
        let earlier_labs =
            links.as_ref().map(|links| links.iter().map(|link| link.to_stored(&out)).collect());
        if plan.grace_days.is_some() {
            search.follow(links.ok_or_else(|| {
                Stop::usage(
                    "the course has grace days, so `grader` must know which days the students have \
                     already used. Pass the grades folder of the previous lab with `--earlier`. If \
                     this is the first lab of the term, pass `--earlier none`",
                )
            })?)?;
        }
        let due = plan.late.as_ref().map(|late| late.due.timestamp());
        let exceptions = gradings.swap_remove(0).1.exceptions;
        let stored = StoredTerm { lab_id, due, earlier_labs, grace_before_lab: None, exceptions };
        let mut term = search.into_term(stored)?;
        for lab in &mut term.labs {
            let mut old_exports = platforms::importers().into_iter().map(Importer::old_file);
            lab.is_stale = plan.input_paths.has_new_exceptions(&lab.folder)
                || old_exports.any(|file| lab.folder.join(file).exists());
        }
        term.other_labs = nearby::other_labs(&out, &term.stored, &term.labs);
        Ok(term)
    }
}

impl LabSearch {
    /// Returns a link for each of the `folders` that the instructor listed as earlier labs. If the
    /// list contains the current lab, drops that entry and all following entries, because they are
    /// later labs.
    fn links_to_named(&mut self, folders: &[PathBuf]) -> Result<Vec<Link>> {
        let mut links = Vec::new();
        for folder in folders {
            let link = Link::to(folder)?;
            if self.find(&link).is_none() {
                if !links::has_summary(folder) {
                    read_summary(folder)?;
                }
                links.push(link);
            } else if links.is_empty() && link.folder != self.labs[THIS_LAB].folder {
                // The first listed folder is another grades folder of the current lab. Use the list
                // of earlier labs that is stored in that folder.
                return StoredTerm::read(folder)?.links(&link.folder, &[]);
            } else {
                break;
            }
        }
        Ok(links)
    }

    /// Returns the number of the lab that `link` leads to, if that lab has been found already.
    /// Records the link's folder as a duplicate if the lab was found in another folder.
    fn find(&mut self, link: &Link) -> Option<usize> {
        let lab = self.labs.iter().find(|lab| link.is_lab(&lab.folder, lab.lab_id.as_deref()))?;
        if lab.folder != link.folder && links::has_summary(&link.folder) {
            self.duplicates.insert(link.folder.clone(), lab.number);
        }
        Some(lab.number)
    }

    /// Adds the labs that `links` lead to, and then their earlier labs, breadth first.
    fn follow(&mut self, links: Vec<Link>) -> Result<()> {
        self.add_labs(THIS_LAB, links)?;
        let mut number = THIS_LAB + 1;
        while let Some(lab) = self.labs.get(number) {
            let known: Vec<PathBuf> = self.labs.iter().map(|lab| lab.folder.clone()).collect();
            let stored = StoredTerm::read(&lab.folder)?;
            self.add_labs(number, stored.links(&lab.folder, &known)?)?;
            self.labs[number].grace_before_lab = stored.grace_before_lab;
            number += 1;
        }
        Ok(())
    }

    /// Adds the labs that `links` lead to, and records them as earlier labs of the lab with the
    /// number `owner`. If two links lead to different folders of the same lab, the last link is
    /// used.
    fn add_labs(&mut self, owner: usize, links: Vec<Link>) -> Result<()> {
        for link in links.into_iter().rev() {
            let number = match self.find(&link) {
                Some(number) => number,
                None => self.add_lab(owner, link)?,
            };
            self.labs[owner].named_numbers.insert(0, number);
        }
        Ok(())
    }

    fn add_lab(&mut self, owner: usize, Link { folder, lab_id }: Link) -> Result<usize> {
        if !links::has_summary(&folder) {
            let (owner, folder) = (self.labs[owner].folder.display(), folder.display());
            return Err(Stop::usage(format!(
                "the lab in `{owner}` counts the grace days of an earlier lab in `{folder}`, but \
                 that folder is missing or contains no summary. If you moved or renamed the \
                 folder, pass the grades folders of all earlier labs with `--earlier`. If the \
                 folder should not count, run the command for `{owner}` again with the correct \
                 `--earlier`, or with `--earlier none`"
            )));
        }
        let summary = read_summary(&folder)?;
        let number = self.labs.len();
        self.labs.push(EarlierLab {
            number,
            folder,
            lab_id,
            has_grace_days: summary.submissions.iter().any(|row| row.grace.is_some()),
            suites: summary.suites().into_iter().map(str::to_owned).collect(),
            ..EarlierLab::default()
        });
        Ok(number)
    }

    /// Sorts the labs topologically. Appends the earlier labs of the lab `number` to `order`, and
    /// then the lab itself. Also fills in `earlier_numbers` for these labs. `path` lists the labs
    /// that the recursion is currently visiting, and is used to detect a cycle.
    fn sort(&mut self, number: usize, path: &[usize], order: &mut Vec<usize>) -> Result<()> {
        if let Some(start) = path.iter().position(|other| *other == number) {
            let cycle = path[start..].iter().chain([&number]);
            let folders: Vec<String> =
                cycle.map(|lab| format!("`{}`", self.labs[*lab].folder.display())).collect();
            return Err(Stop::usage(format!(
                "the earlier labs form a cycle, in which each lab names the next one as earlier: \
                 {}. Run the command for the first lab of the term with `--earlier none`, and for \
                 each other lab with `--earlier` and the previous lab's grades folder",
                folders.join(", ")
            )));
        }
        if order.contains(&number) {
            return Ok(());
        }
        let path = [path, &[number]].concat();
        for named in self.labs[number].named_numbers.clone() {
            self.sort(named, &path, order)?;
            let indirect = self.labs[named].earlier_numbers.clone();
            self.labs[number].earlier_numbers.extend(indirect.into_iter().chain([named]));
        }
        order.push(number);
        Ok(())
    }

    /// Detects that the instructor has graded `lab` again from scratch into a new folder, and
    /// returns the number of that new grading. The two folders have different lab IDs, so they are
    /// matched by these conditions:
    ///
    /// - The instructor listed the new folder, but not `lab`, as an earlier lab of the current lab.
    /// - Both folders were graded with the same test suites.
    /// - No earlier lab counts the grace days of both folders, as if they were two different labs.
    fn replacement_for(&self, lab: &EarlierLab) -> Option<usize> {
        let named = &self.labs[THIS_LAB].named_numbers;
        if named.contains(&lab.number) || lab.suites.is_empty() {
            return None;
        }
        let are_counted_together = |pair: [usize; 2]| {
            self.labs[THIS_LAB + 1..].iter().any(|later| {
                pair.iter().all(|lab| later.number == *lab || later.earlier_numbers.contains(lab))
            })
        };
        named.iter().copied().find(|other| {
            self.labs[*other].suites == lab.suites && !are_counted_together([lab.number, *other])
        })
    }

    /// Builds the `Term` from the labs that were found. Drops each lab that a newer grading
    /// replaces, sorts the labs from first to last, and sets their display names.
    fn into_term(mut self, stored: StoredTerm) -> Result<Term> {
        self.sort(THIS_LAB, &[], &mut Vec::new())?;
        let replacements = self.labs.iter().map(|lab| self.replacement_for(lab));
        let replacements: Vec<Option<usize>> = replacements.collect();
        for (lab, replacement) in self.labs.iter_mut().zip(&replacements) {
            self.duplicates.extend(replacement.map(|number| (lab.folder.clone(), number)));
            lab.earlier_numbers.clear();
            for named in &mut lab.named_numbers {
                *named = replacements[*named].unwrap_or(*named);
            }
        }
        let mut order = Vec::new();
        self.sort(THIS_LAB, &[], &mut order)?;
        order.retain(|number| *number != THIS_LAB);

        let folders = self.labs.iter().map(|lab| &lab.folder).chain(self.duplicates.keys());
        let term_folder =
            links::common_ancestor(&self.labs[THIS_LAB].folder, folders.map(PathBuf::as_path))
                .to_owned();
        let name = |folder: &Path| {
            let end = folder.strip_prefix(&term_folder).ok();
            let end = end.filter(|end| term_folder.parent().is_some() && end.file_name().is_some());
            end.unwrap_or(folder).display().to_string()
        };
        let duplicates = self.duplicates.iter();
        let duplicates =
            duplicates.map(|(folder, lab)| (name(folder), name(&self.labs[*lab].folder))).collect();
        let labs = order.into_iter().map(|number| std::mem::take(&mut self.labs[number]));
        let labs = labs.map(|lab| EarlierLab { display_name: name(&lab.folder), ..lab }).collect();
        Ok(Term { stored, labs, duplicates, other_labs: Vec::new() })
    }
}

/// Reads the summary of the earlier lab in `folder`.
pub(crate) fn read_summary(folder: &Path) -> Result<Class> {
    Class::read(folder).map_err(|error| {
        Stop::usage(format!(
            "cannot use a folder that was passed with `--earlier`: {error}. Pass the grades \
             folders of this semester's earlier labs"
        ))
    })
}
