//! An archive of the classes and lambdas that a server in Java uses, which the JVM maps into memory
//! instead of loading, checking and linking them ("class data sharing").
//!
//! The starters' commands choose the garbage collector G1, because Java 17 starts fastest with it.

use std::fs;
use std::io::{Cursor, Seek, Write};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use backend::work::{File, Files};
use protocol::CONVERSATION;
use runner::Allowance;
use tempfile::NamedTempFile;
use xxhash_rust::xxh3::{xxh3_64, xxh3_128};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use super::{FOLDER, Start, files_in};
use crate::build::cache::touch;
use crate::build::servers;
use crate::plan::command::program::CLASS_PATH;
use crate::trace::TraceFile;

/// Options for a short life. They come first, so the command's own overrule them.
const OPTIONS: [&str; 7] = [
    "-XX:-UsePerfData",
    "-Xms16m",
    // Most methods run too seldom to pay for their compilation, or for a class that reflects them.
    "-XX:CompileThresholdScaling=5",
    "-Dsun.reflect.inflationThreshold=10000",
    // Else each start rewrites all pointers in the archive.
    "-XX:+UnlockDiagnosticVMOptions",
    "-XX:ArchiveRelocationMode=0",
    // Warnings go to standard output, which belongs to the conversation.
    "-Xlog:cds*=off",
];

/// Beginnings of the options that take no further word, and leave the class path alone.
const SIMPLE: [&str; 5] = ["-X", "-D", "-ea", "-enable", "--enable-preview"];

/// Processor time after which a server in the sample conversation is taken to loop without end.
const SAMPLE_CPU: Duration = Duration::from_secs(3);

const LIST: &str = "classes.txt";
const ARCHIVE: &str = "classes.jsa";

/// Makes the archive, or takes it from `kept`. Returns Java's arguments.
pub(super) fn arguments(start: &mut Start<'_>, kept: Option<&Path>) -> Option<Vec<String>> {
    let (options, class_path, main) = split(&start.command.arguments)?;
    let folder = start.command.folder.join(class_path.split(':').next()?).canonicalize().ok()?;
    let is_own = folder.starts_with(start.command.folder.canonicalize().ok()?);
    // Only classes from a jar can be archived. All other files are still found in their folder.
    let jar = jar(&is_own.then(|| files_in(&folder, "class", |_| false))?)?;
    let jar_path = format!("{FOLDER}/classes.jar");
    let class_path = format!("{jar_path}:{class_path}");
    let command = |more: &[&str], class_path: &str, main: &[String]| -> Vec<String> {
        let words = OPTIONS.iter().chain(&options).chain(more).copied().chain(["-cp", class_path]);
        words.map(str::to_owned).chain(main.iter().cloned()).collect()
    };
    let shared = format!("-XX:SharedArchiveFile={FOLDER}/{ARCHIVE}");
    let arguments = command(&[&shared], &class_path, main);
    let kept = kept.and_then(|kept| place(start, kept, &jar, &arguments));
    start.add(only(&jar_path, jar))?;

    let archive = kept.as_ref().and_then(|file| fs::read(file).ok()).or_else(|| {
        let events =
            start.test.map_or(Some(Stdio::null()), |test| Some(sample(start, test)?.into()))?;
        let mut listed = start.run(events, &Files::default(), |folder| {
            command(&[&format!("-XX:DumpLoadedClassList={folder}/{LIST}")], &class_path, main)
        })?;
        // The server could have written anything into the list, so no graded run may read it.
        let list = only(LIST, listed.taken.remove(Path::new(LIST))?.bytes);
        let mut dumped = start.run(Stdio::null(), &list, |folder| {
            // Without Java's own list, a class that the sample misses would load slower than ever.
            let list = format!("-XX:ExtraSharedClassListFile={folder}/{LIST}");
            let archive = format!("-XX:SharedArchiveFile={folder}/{ARCHIVE}");
            command(&["-Xshare:dump", &list, &archive], &jar_path, &[])
        })?;
        let archive = dumped.taken.remove(Path::new(ARCHIVE))?.bytes;
        kept.as_ref().and_then(|file| keep(&archive, file));
        Some(archive)
    })?;
    start.add(only(&format!("{FOLDER}/{ARCHIVE}"), archive))?;
    // Java would pass over an archive that does not fit in silence, and then share no class at all.
    let check = command(&[&shared, "-Xshare:on"], &class_path, &["-version".into()]);
    let fits = start.run(Stdio::null(), &Files::default(), |_| check).is_some();
    if let Some(file) = kept.filter(|_| !fits) {
        let _ = fs::remove_file(file);
    }
    fits.then_some(arguments)
}

/// Splits Java's `arguments` into options, class path, and the main class with what follows it.
/// Returns none for any other command, and for one that says itself which classes are shared.
fn split(mut arguments: &[String]) -> Option<(Vec<&str>, &str, &[String])> {
    let (mut options, mut class_path) = (Vec::new(), ".");
    loop {
        arguments = match arguments {
            [name, path, rest @ ..] if CLASS_PATH.contains(&name.as_str()) => {
                class_path = path;
                rest
            }
            [word, ..] if word.starts_with("-Xshare") || word.contains("SharedArchive") => {
                return None;
            }
            [word, rest @ ..] if SIMPLE.iter().any(|it| word.starts_with(it)) => {
                options.push(word.as_str());
                rest
            }
            [main, ..] if !main.starts_with(['-', '@']) && main.rsplit('.').next()? != "java" => {
                return Some((options, class_path, arguments));
            }
            _ => return None,
        };
    }
}

/// A jar of `classes`, if there are any, whose bytes depend on nothing else.
fn jar(classes: &Files) -> Option<Vec<u8>> {
    classes.taken.first_key_value()?;
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    let mut jar = ZipWriter::new(Cursor::new(Vec::new()));
    for (path, class) in &classes.taken {
        jar.start_file(path.to_str()?, options.last_modified_time(DateTime::default())).ok()?;
        jar.write_all(&class.bytes).ok()?;
    }
    Some(jar.finish().ok()?.into_inner())
}

fn only(path: &str, bytes: Vec<u8>) -> Files {
    let mut files = Files::default();
    files.taken.insert(path.into(), File::new(bytes));
    files
}

/// A file with the events of the busiest server in a run of `test`, always with the same seed.
fn sample(start: &Start<'_>, test: &str) -> Option<fs::File> {
    let trace = TraceFile::temporary().ok()?;
    let allowance = Allowance { cpu: Some(SAMPLE_CPU), ..servers::allowance() };
    let request = (CONVERSATION, test);
    let file = Some(trace.path().to_owned());
    servers::converse_within(&allowance, start.program, request, file, start.builder.interrupt)
        .ok()?;
    let said = fs::read_to_string(trace.path()).ok()?;
    let events: Vec<&str> = said.split_inclusive('\n').filter(|it| servers::is_event(it)).collect();
    let is_init = |line: &str| line.split(',').nth(1) == Some(r#""type":"init""#);
    let busiest = events.chunk_by(|_, next| !is_init(next)).max_by_key(|life| life.len())?;
    let mut file = tempfile::tempfile().ok()?;
    file.write_all(busiest.concat().as_bytes()).and_then(|()| file.rewind()).ok()?;
    Some(file)
}

/// The file in `kept` for the archive of this submission's `jar`, with this Java and `arguments`.
fn place(start: &Start<'_>, kept: &Path, jar: &[u8], arguments: &[String]) -> Option<PathBuf> {
    let java = start.command.program.canonicalize().ok()?;
    let version = java.metadata().and_then(|it| it.modified()).ok()?;
    let key = format!("{:?}", (xxh3_128(jar), java, version, arguments, start.test));
    let own = xxh3_64(start.servers.folder.as_os_str().as_encoded_bytes());
    let own = kept.join(format!("classes-{own:016x}"));
    touch(&own);
    Some(own.join(format!("{:032x}", xxh3_128(key.as_bytes()))))
}

/// Puts `archive` into `file`, in place of the submission's earlier one: each has many megabytes.
fn keep(archive: &[u8], file: &Path) -> Option<()> {
    let folder = file.parent()?;
    let _ = fs::remove_dir_all(folder);
    let mut new = fs::create_dir_all(folder).and_then(|()| NamedTempFile::new_in(folder)).ok()?;
    new.write_all(archive).ok()?;
    new.persist(file).ok().map(drop)
}
