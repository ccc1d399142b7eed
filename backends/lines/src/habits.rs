//! Ordinary habits that cannot work in a simulation, and their replacements in our libraries.
//!
//! The search is by text, so its findings only explain a failure. They never cause one.

use std::path::Path;

use confine::files::{self, Links};
use confine::walk::{Entry, Walk};
use protocol::{cut, harmless};

/// Bounds of the search, which is made after each failed run.
const MOST_ENTRIES: usize = 1000;
const MOST_DEPTH: usize = 6;
const MOST_BYTES: u64 = 1 << 20;
/// The most places that are named.
const MOST_PLACES: usize = 3;

/// The remedy for a server that uses none of our libraries.
const ANY_LANGUAGE: &str = "an answer may depend on nothing but events: use `now` and timers in \
                            place of the machine's clock, and draw random numbers from `seed`";

/// Texts in a source, and what to write instead.
type Habits = &'static [(&'static [&'static str], &'static str)];

/// One of our libraries.
struct Library {
    /// The file that shows that a submission uses it.
    file: &'static str,
    /// Habits whose results differ from one process to the next.
    varying: Habits,
    /// Habits that wait for the machine's clock, or work between two events.
    waiting: Habits,
    /// The remedy for all that a search cannot find.
    remedy: &'static str,
}

const LIBRARIES: [Library; 3] = [
    Library {
        file: "lab_server.py",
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
        remedy: "an answer may depend on nothing but events: use `self.random` and `self.now`. \
                 The modules `random` and `time` work only with the latest lab_server.py",
    },
    Library {
        file: "lab/lab.go",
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
        remedy: "an answer may depend on nothing but events: use `node.Random` and `node.Now`, \
                 and sort the keys of a map before you `range` over it",
    },
    Library {
        file: "lab/Node.java",
        varying: &[
            (&["Random()", "Math.random(", "ThreadLocalRandom.current("], "`random()`"),
            (&["UUID.randomUUID("], "`random().nextLong()`"),
            (&["currentTimeMillis(", "nanoTime(", "Instant.now(", "DateTime.now("], "`now()`"),
        ],
        waiting: &[(&["Thread.sleep(", "new Thread(", "new Timer(", "Executors."], "`setTimer`")],
        remedy: "an answer may depend on nothing but events: use `random()` and `now()`, and loop \
                 over a `TreeMap` or a list, not over `Map.of`, `Set.of` or hashed enums",
    },
];

/// Returns lines for a failure of the servers in `folder`: the places where they wait outside the
/// simulation. If they `vary`, also the places that may cause that, and a general remedy.
pub fn advice(folder: &Path, vary: bool) -> Vec<String> {
    let is_own = |entry: &Entry| {
        let is_foreign = entry.name() == "vendor" || entry.path.join("pyvenv.cfg").exists();
        !entry.is_hidden() && !is_foreign && entry.depth() < MOST_DEPTH
    };
    let entries = Walk::new(folder, Links::Refused).limit(MOST_ENTRIES).entering(is_own);
    let files: Vec<Entry> = entries.flatten().filter(|entry| entry.kind.is_file()).collect();
    let is_used = |library: &&Library| files.iter().any(|file| file.path.ends_with(library.file));
    let library = LIBRARIES.iter().find(is_used);
    let places = library.into_iter().flat_map(|it| files.iter().flat_map(|at| it.places(at, vary)));
    let remedy = library.map_or(ANY_LANGUAGE, |library| library.remedy);
    places.take(MOST_PLACES).chain(vary.then(|| remedy.to_owned())).collect()
}

impl Library {
    /// Whether `file` is a source in its language, and neither a test nor a part of the library.
    fn is_source(&self, file: &Path) -> bool {
        let own = Path::new(self.file);
        let in_folder = |folder| file.parent().and_then(Path::file_name) == Some(folder);
        let name = file.file_stem().unwrap_or_default().to_string_lossy();
        let is_test =
            name.starts_with("test_") || name.ends_with("_test") || name.ends_with("Test");
        let is_ours =
            file.ends_with(own) || own.parent().and_then(Path::file_name).is_some_and(in_folder);
        file.extension() == own.extension() && !is_test && !is_ours
    }

    /// The lines of `file` that have a habit, each with its replacement.
    fn places(&self, file: &Entry, vary: bool) -> Vec<String> {
        if !self.is_source(&file.relative) {
            return Vec::new();
        }
        let bytes = files::bytes(&file.path, MOST_BYTES, Links::Refused).unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);
        let kinds = [
            (if vary { self.varying } else { &[] }, "differs from run to run"),
            (self.waiting, "is not simulated"),
        ];
        let place = |(number, line): (usize, &str)| {
            let code = line.split("//").next()?.split('#').next()?;
            let code = Some(code).filter(|code| !code.trim_start().starts_with(['*', '/']))?;
            let (why, instead) = kinds.iter().find_map(|(habits, why)| {
                let has = |texts: &[&str]| texts.iter().any(|text| code.contains(text));
                Some((why, habits.iter().find(|(texts, _)| has(texts))?.1))
            })?;
            let (file, code) = (file.relative.display(), code.trim());
            Some(harmless::line(&cut(&format!("{file}:{number}: `{code}` {why}; use {instead}"))))
        };
        (1..).zip(text.lines()).filter_map(place).take(MOST_PLACES).collect()
    }
}
