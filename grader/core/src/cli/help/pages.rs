//! Lists what the help of each command shows besides the descriptions of its options.

/// The parts of a command's help that clap cannot derive from the command's arguments.
#[derive(Clone, Copy)]
pub(super) struct HelpPage {
    /// Name of the command.
    pub(super) command: &'static str,
    /// A group of options that is specific to this command, given as a heading and the long names
    /// of the options. The help shows this group before the groups in `OPTION_GROUPS`.
    pub(super) own_group: Option<(&'static str, &'static [&'static str])>,
    /// Long names of the options that `-h` shows. If `None`, it shows all options of the command.
    pub(super) common_options: Option<&'static [&'static str]>,
    /// The examples, each as a description and a command line.
    pub(super) examples: &'static [(&'static str, &'static str)],
}

/// The page of a command that has no entry in `HELP_PAGES`.
pub(super) const PLAIN_PAGE: HelpPage =
    HelpPage { command: "", own_group: None, common_options: None, examples: &[] };

/// The pages of the commands that need more than `PLAIN_PAGE`.
pub(super) const HELP_PAGES: &[HelpPage] = &[
    HelpPage {
        command: "run",
        common_options: Some(&[
            "suite",
            "count",
            "for",
            "fail-fast",
            "test",
            "skip",
            "rerun-failed",
            "seed",
            "jobs",
            "submission",
            "html",
            "json",
            "clock",
        ]),
        examples: &[
            (
                "Run each test of part2 50 times, and stop at the first failure",
                "grader run --suite part2 --count 50 --failfast",
            ),
            (
                "Test the solution in another folder, and write a web page",
                "grader run -S ../my-raft --count 20 --html report.html",
            ),
        ],
        ..PLAIN_PAGE
    },
    HelpPage {
        command: "watch",
        common_options: Some(&[
            "suite",
            "count",
            "fail-fast",
            "test",
            "seed",
            "jobs",
            "submission",
        ]),
        examples: &[
            ("Run part1 after each change", "grader watch --suite part1"),
            (
                "Run the election tests 20 times after each change",
                "grader watch election --count 20",
            ),
        ],
        ..PLAIN_PAGE
    },
    HelpPage {
        command: "class",
        own_group: Some((
            "Students and their uploads",
            &[
                "list",
                "groups",
                "late-report",
                "exceptions",
                "earlier",
                "only",
                "again",
                "accept-missing",
            ],
        )),
        common_options: Some(&[
            "suite",
            "count",
            "list",
            "exceptions",
            "only",
            "again",
            "answer",
            "explain",
            "export",
            "out",
            "html",
        ]),
        examples: &[
            (
                "Grade a download, with 20 runs of each test",
                "grader class submissions.zip part1,part2 --count 20",
            ),
            (
                "Match the uploads to a gradebook, and export the grades",
                "grader class submissions.zip part2 --list grades.csv --export canvas",
            ),
        ],
    },
    HelpPage {
        command: "replay",
        own_group: Some((
            "Choose and examine the run",
            &[
                "failure", "test", "seed", "scenario", "was", "log", "html", "trace", "why", "for",
                "debug",
            ],
        )),
        common_options: Some(&[
            "failure",
            "test",
            "seed",
            "was",
            "log",
            "html",
            "why",
            "debug",
            "submission",
            "server",
            "from",
            "to",
        ]),
        examples: &[
            ("Repeat the latest failure, and show what each server did", "grader replay --log"),
            ("Repeat the second failure of the latest report", "grader replay --failure 2"),
            ("Find the moment at which a rare failure became likely", "grader replay --why"),
            (
                "Draw a run of one test as a timeline in a web page",
                "grader replay reconcile-long-logs --html run.html",
            ),
        ],
    },
    HelpPage {
        command: "explore",
        own_group: Some((
            "Control the search",
            &[
                "for",
                "runs",
                "seed",
                "jobs",
                "servers",
                "faults",
                "policy",
                "keep-going",
                "test",
                "no-run",
            ],
        )),
        common_options: Some(&[
            "for",
            "runs",
            "seed",
            "jobs",
            "servers",
            "faults",
            "keep-going",
            "submission",
            "json",
        ]),
        examples: &[
            ("Search for a bug in your Raft for one minute", "grader explore"),
            (
                "Search with three servers, and report every distinct violation",
                "grader explore --servers 3 --for 5m --keep-going",
            ),
        ],
    },
    HelpPage {
        command: "list",
        own_group: Some(("Choose what to list", &["suite", "steps", "json"])),
        common_options: Some(&["suite", "steps", "json", "submission"]),
        examples: &[
            ("List all suites and tests", "grader list"),
            ("Show the steps of each test of part2", "grader list part2 --steps"),
        ],
    },
    HelpPage {
        command: "check",
        common_options: Some(&["submission", "node"]),
        examples: &[
            ("Check the servers in the current folder", "grader check"),
            ("Check a server that has no node.toml", "grader check --node 'python3 raft.py'"),
        ],
        ..PLAIN_PAGE
    },
    HelpPage {
        command: "new",
        own_group: Some((
            "Set up the package",
            &["language", "name", "ci", "pin-rust", "no-dev-container"],
        )),
        examples: &[
            ("Start the Raft lab in Rust", "grader new raft my-raft"),
            (
                "Start the Raft lab in Python, with a GitHub workflow",
                "grader new raft my-raft --language python --ci github",
            ),
        ],
        ..PLAIN_PAGE
    },
    HelpPage {
        command: "setup",
        own_group: Some(("Set up the package", &["ci", "lab"])),
        examples: &[
            ("Update the generated files in the current folder", "grader setup"),
            ("Add an autograder for Gradescope", "grader setup --ci gradescope"),
        ],
        ..PLAIN_PAGE
    },
    HelpPage {
        command: "audit",
        own_group: Some((
            "Choose what to audit",
            &[
                "lab",
                "only",
                "count",
                "exhaustive",
                "real-count",
                "variants-count",
                "explore",
                "seed",
                "jobs",
                "no-run",
                "packages",
            ],
        )),
        common_options: Some(&["lab", "only", "count", "seed", "jobs", "html", "json"]),
        examples: &[
            ("Audit the suites of the bank lab", "grader audit --lab bank"),
            (
                "Audit the Raft suites, and write a web page",
                "grader audit --lab raft --html audit.html",
            ),
        ],
    },
    HelpPage {
        command: "report",
        common_options: Some(&["explain", "html", "json", "markdown", "csv"]),
        examples: &[
            ("Show a saved report", "grader report report.json"),
            (
                "Convert a saved report to a web page",
                "grader report report.json --html report.html",
            ),
        ],
        ..PLAIN_PAGE
    },
    HelpPage {
        command: "show",
        common_options: Some(&["html", "json", "markdown", "csv"]),
        examples: &[
            ("Show the full report of the latest session", "grader show -v"),
            (
                "Convert the previous session's report to a web page",
                "grader show latest~1 --html report.html",
            ),
        ],
        ..PLAIN_PAGE
    },
    HelpPage {
        command: "merge",
        own_group: Some(("Merge the shards", &["accept-missing"])),
        common_options: Some(&["accept-missing", "html", "json"]),
        examples: &[
            ("Join all shards, and show the report", "grader merge part-*.jsonl"),
            (
                "Join all shards, and save the report",
                "grader merge part-*.jsonl --json report.json",
            ),
        ],
    },
    HelpPage {
        command: "compare",
        own_group: Some(("Compare the reports", &["alpha"])),
        examples: &[
            ("Compare the last two sessions", "grader compare"),
            ("Compare two saved reports", "grader compare before.json after.json"),
        ],
        ..PLAIN_PAGE
    },
    HelpPage {
        command: "history",
        own_group: Some(("Choose the sessions", &["number", "all", "json", "clear"])),
        examples: &[
            ("List the last five sessions of this package", "grader history -n 5"),
            ("List the sessions of all packages", "grader history --all"),
        ],
        ..PLAIN_PAGE
    },
    HelpPage {
        command: "bench",
        own_group: Some(("Choose what to measure", &["mapreduce"])),
        common_options: Some(&["submission", "json"]),
        ..PLAIN_PAGE
    },
    HelpPage {
        command: "cluster",
        own_group: Some(("Set up the jobs", &["shards", "out", "submit"])),
        ..PLAIN_PAGE
    },
    HelpPage {
        command: "linearizable",
        own_group: Some(("Check the history", &["model", "initial", "check-failed-cas", "steps"])),
        examples: &[
            ("Check the history of a register", "grader linearizable history.edn --model register"),
            (
                "Check a key/value history, and draw it",
                "grader linearizable history.edn --model kv --html history.html",
            ),
        ],
        ..PLAIN_PAGE
    },
];
