//! Finds common coding patterns that cannot work in a simulation, such as reading the system clock,
//! and suggests replacements from the toolkit's server libraries.
//!
//! The search is a plain text search and may be wrong. Its results are therefore only used to
//! explain a failure, and never cause a failure.

use std::path::Path;

use protocol::{cut, harmless};

use crate::sources::{Language, SourceLine, Sources};

/// Maximum number of source locations that the advice lists.
const MAX_LOCATIONS: usize = 3;

/// Advice on nondeterminism for a server that uses none of the toolkit's server libraries.
const GENERIC_ADVICE: &str = "a server's actions must depend only on the events that it receives. \
    Use `now` and timers instead of the system clock, and generate random numbers from `seed`";

/// A table of problematic code. Each entry has the strings to search for, and the suggested
/// replacement.
type PatternTable = &'static [(&'static [&'static str], &'static str)];

/// The problematic code patterns and the advice for one of the toolkit's server libraries.
struct LibraryPatterns {
    language: Language,
    /// Patterns for code whose result differs from one process to the next.
    nondeterministic: PatternTable,
    /// Patterns for code that waits for the system clock, or that runs in the background between
    /// two events.
    unsimulated: PatternTable,
    /// Patterns for code that writes a file, which the sandbox denies. A server may catch that
    /// error and fail only later.
    file_writes: &'static [&'static str],
    /// General advice on nondeterminism, which covers the causes that a text search cannot find.
    general_advice: &'static str,
}

const LIBRARY_PATTERNS: [LibraryPatterns; 3] = [
    LibraryPatterns {
        language: Language::Python,
        nondeterministic: &[
            (&["SystemRandom", "secrets.", "uuid1(", "numpy.random", "np.random"], "`self.random`"),
            (&["getpid("], "`self.me`"),
        ],
        unsimulated: &[
            (&["time.sleep(", "asyncio.sleep("], "`await self.sleep`"),
            (&["threading.Timer(", "import Timer"], "`self.set_timer`"),
            (&["Thread(", "asyncio.create_task("], "`self.go`"),
            (&["pdb.set_trace("], "`breakpoint()` and `grader replay --debug`"),
        ],
        file_writes: &[", \"w\"", ", 'w'", ", \"wb\"", ", 'wb'", ".write_text(", ".write_bytes("],
        general_advice: "a server's actions must depend only on the events that it receives. Use \
                         `self.random` and `self.now`. The modules `random` and `time` are \
                         deterministic only with the latest lab_server.py",
    },
    LibraryPatterns {
        language: Language::Go,
        nondeterministic: &[
            (&["math/rand/v2", "crypto/rand", "rand.Seed(time", "NewSource(time"], "`node.Random`"),
            (&["time.Now(", "time.Since("], "`node.Now`"),
            (&["os.Getpid("], "`node.Me`"),
        ],
        unsimulated: &[
            (&["time.Sleep("], "`node.Sleep`"),
            (&["time.After", "time.NewTimer(", "time.NewTicker(", "time.Tick("], "`node.SetTimer`"),
            (&["\tgo "], "`node.Go`"),
            (&["make(chan ", "sync.NewCond(", "sync.WaitGroup"], "`node.Until`"),
        ],
        file_writes: &["os.Create(", ".WriteFile("],
        general_advice: "a server's actions must depend only on the events that it receives. Use \
                         `node.Random` and `node.Now`, and sort the keys of a map before you \
                         iterate over the map",
    },
    LibraryPatterns {
        language: Language::Java,
        nondeterministic: &[
            (&["Random()", "Math.random(", "ThreadLocalRandom.current("], "`random()`"),
            (&["UUID.randomUUID("], "`random().nextLong()`"),
            (&["currentTimeMillis(", "nanoTime(", "Instant.now(", "DateTime.now("], "`now()`"),
        ],
        unsimulated: &[(
            &["Thread.sleep(", "new Thread(", "new Timer(", "Executors."],
            "`setTimer`",
        )],
        file_writes: &["Files.write", "newBufferedWriter(", "FileWriter(", "FileOutputStream("],
        general_advice: "a server's actions must depend only on the events that it receives. Use \
                         `random()` and `now()`. Iterate over a `TreeMap` or a list, and not over \
                         `Map.of`, `Set.of` or a hash table of enums",
    },
];

/// Returns advice lines for a failure of the server code in `folder`. The lines list source
/// locations that write a file, wait for the system clock, or run code in the background.
///
/// If `is_nondeterministic` is true, they also list possible sources of nondeterminism, followed by
/// general advice.
pub fn advice(folder: &Path, is_nondeterministic: bool) -> Vec<String> {
    let sources = Sources::read(folder);
    let library =
        LIBRARY_PATTERNS.iter().find(|library| Some(library.language) == sources.language);
    let find_problem = |code: &str| library?.find_problem(code, is_nondeterministic);
    let locations =
        sources.search(|code| find_problem(code).is_some()).into_iter().take(MAX_LOCATIONS);
    let locations = locations.filter_map(|SourceLine { location, code }| {
        let (problem, replacement) = find_problem(&code)?;
        Some(format!(
            "{location}: `{}` {problem}. Use {replacement} instead",
            harmless::line(&cut(code.trim()))
        ))
    });
    let general_advice = library.map_or(GENERIC_ADVICE, |library| library.general_advice);
    locations.chain(is_nondeterministic.then(|| general_advice.to_owned())).collect()
}

impl LibraryPatterns {
    /// Returns a description of the problem and the suggested replacement, if the line `code`
    /// matches one of the patterns.
    fn find_problem(
        &self,
        code: &str,
        is_nondeterministic: bool,
    ) -> Option<(&'static str, &'static str)> {
        let file_writes = [(self.file_writes, "`save` (for state) or print statements (for logs)")];
        let kinds = [
            (
                if is_nondeterministic { self.nondeterministic } else { &[] },
                "may give a different result in each run",
            ),
            (self.unsimulated, "does not work in the simulation"),
            (&file_writes, "writes a file, which the sandbox does not allow"),
        ];
        kinds.iter().find_map(|(table, problem)| {
            let matches_any =
                |patterns: &[&str]| patterns.iter().any(|pattern| code.contains(pattern));
            Some((*problem, table.iter().find(|(patterns, _)| matches_any(patterns))?.1))
        })
    }
}
