//! A known-good lab, with which the machine is [tried](backend::trial).

use std::collections::BTreeMap;

use backend::harness::request;
use backend::trial;
use protocol::{Clock, FailureKind, Request};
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

/// A test that starts a program, which takes system calls of its own on the seeded clock.
const CHILD: (&str, &str) = (
    "sample/child_test.go",
    r#"package sample

import (
	"os"
	"os/exec"
	"testing"
)

func TestMain(m *testing.M) {
	if os.Getenv("ROLE") == "" {
		os.Exit(m.Run())
	}
}

func TestChild(t *testing.T) {
	child := exec.Command(os.Args[0])
	child.Env = []string{"ROLE=child"}
	if err := child.Run(); err != nil {
		t.Fatal(err)
	}
}
"#,
);

impl GoBuilder<'_> {
    /// Tries the machine with the sample. A failure is the machine's fault.
    pub fn trial(&self) -> Result<()> {
        self.trial_with(Clock::Sim, 1)
    }

    /// Like [`trial`](Self::trial), with `jobs` runs at a time on `clock`.
    pub fn trial_with(&self, clock: Clock, jobs: usize) -> Result<()> {
        trial::attempt("lab in Go", None, false, || self.try_sample(clock, jobs))
    }

    /// Builds the sample and runs its tests. The course's suites and flags are not for these.
    fn try_sample(&self, clock: Clock, jobs: usize) -> Result<()> {
        machine::check_folder(&self.programs()?)?;
        let child = self.runtime.is_some().then_some(CHILD);
        let root = trial::write(&[&FILES, child.as_slice()].concat())?;
        let folder = root.path().join("sample");
        let package = GoPackage::new(folder, None, None);
        let lab =
            Lab::read(&package).map_err(|why| machine::fault("cannot read the sample", why))?;
        let catalogue = suites::catalogue(&lab.package, &lab.tests(), &BTreeMap::new())?;
        let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let requests = tests.map(|test| Ok(Request { clock, ..request(&test.id)? }));
        let requests = requests.collect::<Result<Vec<_>>>()?;
        let what = "trying a known-good lab in Go".to_owned();
        let mut activity = if self.shows { Activity::new(what) } else { Activity::unseen() };
        let judge = self.judge(&mut activity)?;
        // If the judge no longer builds either, its failure names the remedy.
        let harness = self
            .assemble(lab, &package.folder, catalogue, &[], &judge)
            .or_else(|stop| self.build_judge().and(Err(stop)))?;
        let run = |request: &Request| {
            let usual = Allowance::for_test(request.clock, suites::LIMIT_S);
            let allowance = Allowance { processes: true, ..usual };
            run_once(&harness.program, request, &allowance, self.interrupt.cancel()).ending
        };
        let job = |_| {
            requests.iter().try_for_each(|request| {
                let ending = match run(request) {
                    Ending::Failed(failure) if failure.kind == FailureKind::NeedsRealClock => {
                        run(&Request { clock: Clock::Real, ..request.clone() })
                    }
                    ending => ending,
                };
                match ending {
                    Ending::Passed => Ok(()),
                    Ending::Cancelled => Err(self.interrupt.stop()),
                    Ending::Failed(why) => Err(machine::fault("its test fails", why.message)),
                }
            })
        };
        machine::at_once(0..jobs, job)?.into_iter().collect()
    }
}
