//! A known-good lab, with which the machine is [tried](backend::trial).

use std::collections::BTreeMap;

use backend::harness::request;
use backend::trial;
use protocol::Clock;
use runner::{Allowance, Ending, run_once};

use super::lab::Lab;
use super::{GoBuilder, suites};
use crate::exit::Result;
use crate::machine;
use crate::plan::package::GoPackage;
use crate::terminal::Activity;

const FILES: [(&str, &str); 2] = [
    ("sample/sample.go", "package sample\n\nfunc send(to chan int) { to <- 1 }\n"),
    (
        "sample/sample_test.go",
        "package sample\n\nimport \"testing\"\n\nfunc TestSend(t *testing.T) {\n\tc := make(chan \
         int)\n\tgo send(c)\n\t<-c\n}\n",
    ),
];

impl GoBuilder<'_> {
    /// Tries the machine with the sample. A failure is the machine's fault.
    pub fn trial(&self) -> Result<()> {
        trial::attempt("lab in Go", None, false, || self.try_sample())
    }

    /// Builds the sample and runs its test. The course's suites and flags are not for this test.
    fn try_sample(&self) -> Result<()> {
        machine::check_folder(&self.programs()?)?;
        let root = trial::write(&FILES)?;
        let folder = root.path().join("sample");
        let package = GoPackage::new(folder, None, None);
        let lab =
            Lab::read(&package).map_err(|why| machine::fault("cannot read the sample", why))?;
        let catalogue = suites::catalogue(&lab.package, &lab.tests(), &BTreeMap::new())?;
        let request = request(&catalogue.suites[0].tests[0].id)?;
        let what = "trying a known-good lab in Go".to_owned();
        let mut activity = if self.shows { Activity::new(what) } else { Activity::unseen() };
        let judge = self.judge(&mut activity)?;
        // If the judge no longer builds either, its failure names the remedy.
        let harness = self
            .assemble(lab, &package.folder, catalogue, &[], &judge)
            .or_else(|stop| self.build_judge().and(Err(stop)))?;
        let allowance =
            Allowance { processes: true, ..Allowance::for_test(Clock::Sim, suites::LIMIT_S) };
        match run_once(&harness.program, &request, &allowance, self.interrupt.cancel()).ending {
            Ending::Passed => Ok(()),
            Ending::Cancelled => Err(self.interrupt.stop()),
            Ending::Failed(failure) => Err(machine::fault("its test fails", failure.message)),
        }
    }
}
