//! Builds and runs a known-good sample lab, to [check that the machine works](grader_base::trial).

use std::collections::BTreeMap;

use grader_base::harness::request;
use grader_base::trial;
use protocol::limits::DEFAULT_TIME_LIMIT_S;
use protocol::{Clock, FailureKind, Request};
use runner::{Allowance, Ending, run_once};

use super::lab::Lab;
use super::{GoBuilder, suites};
use crate::exit::Result;
use crate::machine;
use crate::plan::package::GoPackage;
use crate::terminal::Activity;

const SAMPLE_FILES: [(&str, &str); 2] = [
    ("sample/sample.go", "package sample\n\nfunc send(to chan int) { to <- 1 }\n"),
    (
        "sample/sample_test.go",
        "package sample\n\nimport \"testing\"\n\nfunc TestSend(t *testing.T) {\n\tc := make(chan \
         int)\n\tgo send(c)\n\t<-c\n}\n",
    ),
];

/// A sample test that starts a subprocess. On the simulated clock, starting a subprocess needs
/// additional system calls.
const SUBPROCESS_TEST: (&str, &str) = (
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
    /// Checks the machine by building and running a known-good sample lab. A failure is reported as
    /// the machine's fault.
    pub(crate) fn trial(&self) -> Result<()> {
        self.trial_with(Clock::Sim, 1)
    }

    /// Checks the machine with the sample lab, and starts `jobs` runs in parallel on `clock`.
    pub fn trial_with(&self, clock: Clock, jobs: usize) -> Result<()> {
        trial::attempt("lab in Go", None, false, || self.run_sample(clock, jobs))
    }

    /// Builds the sample lab and runs its tests. The course's suites and test flags are not applied
    /// to the sample.
    fn run_sample(&self, clock: Clock, jobs: usize) -> Result<()> {
        crate::cache::check()?;
        let child = self.patched_runtime.is_some().then_some(SUBPROCESS_TEST);
        let root = trial::write(&[&SAMPLE_FILES, child.as_slice()].concat())?;
        let folder = root.path().join("sample");
        let package = GoPackage::new(folder, None, None);
        let lab = Lab::read(&package)
            .map_err(|error| machine::fault("cannot read the sample lab", error))?;
        let label = "checking this machine with a known-good lab in Go".to_owned();
        let mut activity =
            if self.shows_progress { Activity::new(label) } else { Activity::unseen() };
        let judge = self.ensure_judge(&mut activity)?;
        let lab = self.inspect_lab(lab, false)?;
        let catalogue =
            suites::create_catalogue(&lab.package, &lab.test_names(), &BTreeMap::new())?;
        let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let requests = tests.map(|test| Ok(Request { clock, ..request(&test.id)? }));
        let requests = requests.collect::<Result<Vec<_>>>()?;
        // If the sample does not build, also rebuild the judge. If that fails too, report the
        // judge's error, because it includes the remedy.
        let harness = self
            .assemble_harness(lab, &package.folder, catalogue, &[], &judge)
            .or_else(|stop| self.build_judge().and(Err(stop)))?;
        let run = |request: &Request| {
            let default_allowance = Allowance::for_test(request.clock, DEFAULT_TIME_LIMIT_S);
            let allowance = Allowance { processes: true, ..default_allowance };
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
                    Ending::Failed(failure) => {
                        Err(machine::fault("a test of the sample lab failed", failure.message))
                    }
                }
            })
        };
        machine::map_on_threads(0..jobs, job)?.into_iter().collect()
    }
}
