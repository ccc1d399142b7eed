//! Finds the earlier labs of the term.
//!
//! Each grades folder stores the labs that were named with `--earlier`. These links are followed
//! recursively, so it is enough to name the previous lab. If several folders contain gradings of
//! the same lab, the folder with the fewest links from this lab is used.

mod links;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use reports::class::Class;

use crate::exit::{Result, Stop};
use crate::plan::ClassPlan;
pub(crate) use links::{GraceBalance, StoredTerm};
use links::{Link, canonical};

/// The position of this lab in the term.
pub(crate) struct Term {
    /// The fields to store in this lab's `ledger.json`.
    pub(crate) stored: StoredTerm,
    /// The earlier labs. Each lab comes after the labs that it counted. Empty if this lab has no
    /// grace days.
    pub(crate) labs: Vec<EarlierLab>,
    /// Maps the name of each folder that is not counted to the name of the folder that is used for
    /// the same lab.
    pub(crate) duplicates: BTreeMap<String, String>,
}

#[derive(Default)]
pub(crate) struct EarlierLab {
    /// Identifies the lab within one `Term`. The number says nothing about the order of the labs.
    pub(crate) number: usize,
    /// The canonical path of the grades folder.
    pub(crate) folder: PathBuf,
    /// The end of the folder's path, long enough to tell the labs of the term apart.
    pub(crate) display_name: String,
    /// Whether the lab was graded with the setting `grace-days`.
    pub(crate) has_grace_days: bool,
    /// The numbers of all labs that this lab counts, directly or indirectly.
    pub(crate) earlier_numbers: BTreeSet<usize>,
    /// See [`StoredTerm::grace_before_lab`].
    pub(crate) grace_before_lab: Option<BTreeMap<String, GraceBalance>>,
    lab_id: Option<String>,
    suites: BTreeSet<String>,
    /// The numbers of the labs that were named when this lab was graded.
    named_numbers: Vec<usize>,
}

/// The labs that have been found so far.
struct LabSearch {
    /// The labs, indexed by their numbers. The lab that is being graded has the number `THIS_LAB`.
    labs: Vec<EarlierLab>,
    /// Maps each folder that is not counted to the number of the lab that is used instead.
    duplicates: BTreeMap<PathBuf, usize>,
}

const THIS_LAB: usize = 0;

impl Term {
    /// Determines the ID of the lab in `plan`, and finds its earlier labs. Fails if the lab has
    /// grace days, and an earlier lab is missing or the links form a cycle.
    pub(crate) fn open(plan: &ClassPlan) -> Result<Self> {
        let out = canonical(&plan.out_folder);
        let mut gradings = Vec::new();
        for folder in [&out].into_iter().chain(&plan.take_over).chain(&plan.merge) {
            gradings.push((canonical(folder), StoredTerm::read(folder)?));
        }
        // The ID of the `--take-over` folder has priority, even if `out` already has an ID.
        let taken_over = plan.take_over.as_ref().and(gradings.get(1));
        let lab_id =
            taken_over.into_iter().chain(&gradings).find_map(|(_, term)| term.lab_id.clone());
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
            search.follow(links.unwrap_or_default())?;
        }
        search.into_term(StoredTerm { lab_id, earlier_labs, grace_before_lab: None })
    }
}

impl LabSearch {
    /// Returns the links to the `folders` that the instructor has named. If the list contains this
    /// lab, the rest of the list is dropped, because it contains later labs.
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
                // Another grading of this lab stands for the labs that it counted.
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

    /// Adds the labs that the lab `owner` has `links` to. If two links lead to the same lab, the
    /// last link is used.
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

    /// Appends the lab `number` to `order`, after its earlier labs, and fills in their
    /// `earlier_numbers`. `path` lists the labs through which the lab was reached.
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

    /// Returns the named lab that replaces the unnamed `lab`, if the instructor has graded `lab`
    /// again from scratch. The two folders then have different IDs. They are recognized because
    /// they have the same suites, and no earlier lab treats them as two labs.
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

    /// Sorts and names the labs that were found.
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
        Ok(Term { stored, labs, duplicates })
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
