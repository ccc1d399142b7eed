//! Groups the options of all commands by task, for the headings of `--help`.

/// The headings in `--help`, in display order. Each heading comes with the long names of its
/// options. Consecutive entries with the same heading form one group.
///
/// The table applies to every command. A command's `HelpPage` can also define one group of its own,
/// which is shown first and can take options from this table. Every visible option must be in this
/// table or in its command's own group.
pub(super) const OPTION_GROUPS: &[(&str, &[&str])] = &[
    (
        "Choose and repeat tests",
        &[
            "suite",
            "count",
            "for",
            "fail-fast",
            "no-fail-fast",
            "test",
            "skip",
            "rerun-failed",
            "seed",
            "jobs",
            "explore",
            "no-run",
            "no-tests",
        ],
    ),
    ("Choose the submission", &["submission", "starter", "reference", "node", "harness"]),
    ("Review grades", &["answer", "explain", "use", "ignore", "withdraw", "repair", "regrade"]),
    ("Export grades", &["export", "assignment"]),
    ("Shrink a failing scenario", &["no-shrink", "shrink-for", "shrink-runs"]),
    (
        "Filter the output of --log",
        &[
            "key", "client", "group", "server", "from", "to", "only", "level", "target", "all",
            "width",
        ],
    ),
    (
        "Write reports",
        &[
            "out",
            "html",
            "json",
            "markdown",
            "csv",
            "tap",
            "junit",
            "junit-flaky",
            "github",
            "gradescope",
            "classroom50",
            "logs",
            "no-history",
        ],
    ),
    ("Control how tests run", &["clock", "policy", "isolation", "vlevel"]),
    ("Set limits", protocol::limits::NAMES),
    (
        "Set limits",
        &["deny-warnings", "suite-time-limit", "session-time", "submission-time", "deadline"],
    ),
    ("Labs in Go", &["tests", "race", "confirm", "date"]),
    ("Use several machines", &["shard", "part", "costs", "merge"]),
];
