//! Ordinary habits that cannot work in a simulation, and their replacements in our libraries.
//!
//! The search is by text, so its findings only explain a failure. They never cause one.

use std::path::Path;

use protocol::{cut, harmless};

use crate::sources::{Language, SourceLine, Sources};

/// The most places that are named.
const MOST_PLACES: usize = 3;

/// The remedy for a server that uses none of our libraries.
const ANY_LANGUAGE: &str = "an answer may depend on nothing but events: use `now` and timers in \
                            place of the machine's clock, and draw random numbers from `seed`";

/// Texts in a source, and what to write instead.
type Habits = &'static [(&'static [&'static str], &'static str)];

/// One of our libraries.
struct Library {
    language: Language,
    /// Habits whose results differ from one process to the next.
    varying: Habits,
    /// Habits that wait for the machine's clock, or work between two events.
    waiting: Habits,
    /// Habits that write a file. A server may catch the error, and fail only later.
    writing: &'static [&'static str],
    /// The remedy for all that a search cannot find.
    remedy: &'static str,
}

const LIBRARIES: [Library; 3] = [
    Library {
        language: Language::Python,
        varying: &[
            (&["SystemRandom", "secrets.", "uuid1(", "numpy.random", "np.random"], "`self.random`"),
            (&["getpid("], "`self.me`"),
        ],
        waiting: &[
            (&["time.sleep(", "asyncio.sleep("], "`await self.sleep`"),
            (&["threading.Timer(", "import Timer"], "`self.set_timer`"),
            (&["Thread(", "asyncio.create_task("], "`self.go`"),
            (&["pdb.set_trace("], "`breakpoint()` and `grader replay --debug`"),
        ],
        writing: &[", \"w\"", ", 'w'", ", \"wb\"", ", 'wb'", ".write_text(", ".write_bytes("],
        remedy: "an answer may depend on nothing but events: use `self.random` and `self.now`. \
                 The modules `random` and `time` work only with the latest lab_server.py",
    },
    Library {
        language: Language::Go,
        varying: &[
            (&["math/rand/v2", "crypto/rand", "rand.Seed(time", "NewSource(time"], "`node.Random`"),
            (&["time.Now(", "time.Since("], "`node.Now`"),
            (&["os.Getpid("], "`node.Me`"),
        ],
        waiting: &[
            (&["time.Sleep("], "`node.Sleep`"),
            (&["time.After", "time.NewTimer(", "time.NewTicker(", "time.Tick("], "`node.SetTimer`"),
            (&["\tgo "], "`node.Go`"),
            (&["make(chan ", "sync.NewCond(", "sync.WaitGroup"], "`node.Until`"),
        ],
        writing: &["os.Create(", ".WriteFile("],
        remedy: "an answer may depend on nothing but events: use `node.Random` and `node.Now`, \
                 and sort the keys of a map before you `range` over it",
    },
    Library {
        language: Language::Java,
        varying: &[
            (&["Random()", "Math.random(", "ThreadLocalRandom.current("], "`random()`"),
            (&["UUID.randomUUID("], "`random().nextLong()`"),
            (&["currentTimeMillis(", "nanoTime(", "Instant.now(", "DateTime.now("], "`now()`"),
        ],
        waiting: &[(&["Thread.sleep(", "new Thread(", "new Timer(", "Executors."], "`setTimer`")],
        writing: &["Files.write", "newBufferedWriter(", "FileWriter(", "FileOutputStream("],
        remedy: "an answer may depend on nothing but events: use `random()` and `now()`, and loop \
                 over a `TreeMap` or a list, not over `Map.of`, `Set.of` or hashed enums",
    },
];

/// Returns lines for a failure of the servers in `folder`: the places where they wait outside the
/// simulation or write a file. If they `vary`, also the places that may cause that, and a remedy.
pub fn advice(folder: &Path, vary: bool) -> Vec<String> {
    let sources = Sources::read(folder);
    let library = LIBRARIES.iter().find(|library| Some(library.language) == sources.language);
    let habit = |code: &str| library?.habit(code, vary);
    let places = sources.search(|code| habit(code).is_some()).into_iter().take(MOST_PLACES);
    let places = places.filter_map(|SourceLine { place, code }| {
        let (why, instead) = habit(&code)?;
        Some(format!("{place}: `{}` {why}; use {instead}", harmless::line(&cut(code.trim()))))
    });
    let remedy = library.map_or(ANY_LANGUAGE, |library| library.remedy);
    places.chain(vary.then(|| remedy.to_owned())).collect()
}

impl Library {
    /// Returns what is wrong with a line of `code` that has a habit, and the replacement.
    fn habit(&self, code: &str, vary: bool) -> Option<(&'static str, &'static str)> {
        let writing = [(self.writing, "`save` for state, and print in place of a log")];
        let kinds = [
            (if vary { self.varying } else { &[] }, "differs from run to run"),
            (self.waiting, "is not simulated"),
            (&writing, "writes a file, which the sandbox refuses"),
        ];
        kinds.iter().find_map(|(habits, why)| {
            let has = |texts: &[&str]| texts.iter().any(|text| code.contains(text));
            Some((*why, habits.iter().find(|(texts, _)| has(texts))?.1))
        })
    }
}
