//! Builds a "class data sharing" archive of the classes and lambdas that a Java server uses. The
//! JVM maps this archive into memory instead of loading, verifying and linking each class.
//!
//! The `java` commands in the starter code select the G1 garbage collector, because Java 17 starts
//! fastest with G1.

use std::fs;
use std::io::{Cursor, Seek, Write};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use grader_base::work::{File, Files};
use protocol::CONVERSATION;
use runner::Allowance;

use xxhash_rust::xxh3::{xxh3_64, xxh3_128};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use super::{STARTUP_FOLDER, StartupOptimizer, read_matching_files};
use crate::build::cache;
use crate::build::conversation;
use crate::files::write_if_changed;
use crate::plan::command::program::CLASS_PATH_OPTIONS;
use crate::trace::TraceFile;

/// JVM options that suit a short-lived process. They are passed first, so that the options in the
/// submission's command override them.
const JVM_OPTIONS: [&str; 7] = [
    "-XX:-UsePerfData",
    "-Xms16m",
    // Raise the thresholds, because most methods run too rarely to repay the cost of JIT
    // compilation or of a generated reflection class.
    "-XX:CompileThresholdScaling=5",
    "-Dsun.reflect.inflationThreshold=10000",
    // Disable relocation, because the JVM would otherwise rewrite all pointers in the archive at
    // every start.
    "-XX:+UnlockDiagnosticVMOptions",
    "-XX:ArchiveRelocationMode=0",
    // Disable the warnings about class data sharing. The JVM prints them to standard output, which
    // the server uses to talk to the judge.
    "-Xlog:cds*=off",
];

/// Prefixes of the JVM options that take no separate value and do not change the class path.
const SIMPLE_OPTION_PREFIXES: [&str; 5] = ["-X", "-D", "-ea", "-enable", "--enable-preview"];

/// CPU time limit for a server in the sample run. A server that exceeds it is assumed to be in an
/// infinite loop.
const SAMPLE_CPU_LIMIT: Duration = Duration::from_secs(3);

const CLASS_LIST_FILE: &str = "classes.txt";
const ARCHIVE_FILE: &str = "classes.jsa";

/// Builds the class data sharing archive, or reads it from `cache_folder`. Returns the `java`
/// arguments that use the archive. Returns `None` if the server's command is not supported, or if a
/// step fails.
pub(super) fn faster_arguments(
    optimizer: &mut StartupOptimizer<'_>,
    cache_folder: Option<&Path>,
) -> Option<Vec<String>> {
    let (options, class_path, main) = split_arguments(&optimizer.command.arguments)?;
    let folder =
        optimizer.command.folder.join(class_path.split(':').next()?).canonicalize().ok()?;
    let is_in_submission = folder.starts_with(optimizer.command.folder.canonicalize().ok()?);
    // Pack the class files into a jar, because the JVM can only archive classes from a jar. The
    // original folder stays on the class path, so all other files are still found.
    let jar =
        build_jar(&is_in_submission.then(|| read_matching_files(&folder, "class", |_| false))?)?;
    let jar_path = format!("{STARTUP_FOLDER}/classes.jar");
    let class_path = format!("{jar_path}:{class_path}");
    let command_line = |extra: &[&str], class_path: &str, main: &[String]| -> Vec<String> {
        let words =
            JVM_OPTIONS.iter().chain(&options).chain(extra).copied().chain(["-cp", class_path]);
        words.map(str::to_owned).chain(main.iter().cloned()).collect()
    };
    let archive_option = format!("-XX:SharedArchiveFile={STARTUP_FOLDER}/{ARCHIVE_FILE}");
    let arguments = command_line(&[&archive_option], &class_path, main);
    let cache_file =
        cache_folder.and_then(|folder| archive_cache_path(optimizer, folder, &jar, &arguments));
    optimizer.add_files(single_file(&jar_path, jar))?;

    let intact_file = cache_file.as_ref().filter(|file| cache::is_file_intact(file));
    let archive = intact_file.and_then(|file| fs::read(file).ok()).or_else(|| {
        let events = optimizer.sample_test.map_or(Some(Stdio::null()), |test| {
            Some(record_sample_events(optimizer, test)?.into())
        })?;
        let mut list_output = optimizer.run_step(events, &Files::default(), |folder| {
            command_line(
                &[&format!("-XX:DumpLoadedClassList={folder}/{CLASS_LIST_FILE}")],
                &class_path,
                main,
            )
        })?;
        // Do not store the class list in the copy of the submission. The server could have written
        // anything into the list, so no graded run may read the list.
        let list = single_file(
            CLASS_LIST_FILE,
            list_output.taken.remove(Path::new(CLASS_LIST_FILE))?.bytes,
        );
        let mut dump_output = optimizer.run_step(Stdio::null(), &list, |folder| {
            // Add our class list to Java's default list instead of replacing it. Otherwise, a class
            // that the sample run did not use would load more slowly than without our archive.
            let list = format!("-XX:ExtraSharedClassListFile={folder}/{CLASS_LIST_FILE}");
            let archive = format!("-XX:SharedArchiveFile={folder}/{ARCHIVE_FILE}");
            command_line(&["-Xshare:dump", &list, &archive], &jar_path, &[])
        })?;
        let archive = dump_output.taken.remove(Path::new(ARCHIVE_FILE))?.bytes;
        cache_file.as_ref().and_then(|file| store_in_cache(&archive, file));
        Some(archive)
    })?;
    optimizer.add_files(single_file(&format!("{STARTUP_FOLDER}/{ARCHIVE_FILE}"), archive))?;
    // Validate the archive with `-Xshare:on`. By default, Java silently ignores an incompatible
    // archive and then shares no classes at all.
    let check = command_line(&[&archive_option, "-Xshare:on"], &class_path, &["-version".into()]);
    let is_valid = optimizer.run_step(Stdio::null(), &Files::default(), |_| check).is_some();
    if let Some(file) = cache_file.filter(|_| !is_valid) {
        let _ = fs::remove_file(file);
    }
    is_valid.then_some(arguments)
}

/// Splits the `arguments` of a `java` command into the options, the class path, and the main class
/// with its arguments. Returns `None` if the command has any other form, or if it configures class
/// data sharing itself.
fn split_arguments(mut arguments: &[String]) -> Option<(Vec<&str>, &str, &[String])> {
    let (mut options, mut class_path) = (Vec::new(), ".");
    loop {
        arguments = match arguments {
            [name, path, rest @ ..] if CLASS_PATH_OPTIONS.contains(&name.as_str()) => {
                class_path = path;
                rest
            }
            [word, ..] if word.starts_with("-Xshare") || word.contains("SharedArchive") => {
                return None;
            }
            [word, rest @ ..]
                if SIMPLE_OPTION_PREFIXES.iter().any(|prefix| word.starts_with(prefix)) =>
            {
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

/// Builds a reproducible jar from `classes`. Returns `None` if there are no classes.
fn build_jar(classes: &Files) -> Option<Vec<u8>> {
    classes.taken.first_key_value()?;
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    let mut jar = ZipWriter::new(Cursor::new(Vec::new()));
    for (path, class) in &classes.taken {
        jar.start_file(path.to_str()?, options.last_modified_time(DateTime::default())).ok()?;
        jar.write_all(&class.bytes).ok()?;
    }
    Some(jar.finish().ok()?.into_inner())
}

fn single_file(path: &str, bytes: Vec<u8>) -> Files {
    let mut files = Files::default();
    files.taken.insert(path.into(), File::new(bytes));
    files
}

/// Runs `test` with a fixed seed. Returns a temporary file with the input events of the server
/// incarnation that received the most events.
fn record_sample_events(optimizer: &StartupOptimizer<'_>, test: &str) -> Option<fs::File> {
    let trace = TraceFile::temporary().ok()?;
    let allowance =
        Allowance { cpu: Some(SAMPLE_CPU_LIMIT), ..conversation::conversation_allowance() };
    let request = (CONVERSATION, test);
    let file = Some(trace.path().to_owned());
    conversation::converse_within(
        &allowance,
        optimizer.program,
        request,
        file,
        optimizer.builder.interrupt,
    )
    .ok()?;
    let transcript = fs::read_to_string(trace.path()).ok()?;
    let events: Vec<&str> =
        transcript.split_inclusive('\n').filter(|line| conversation::is_event(line)).collect();
    let is_init = |line: &str| line.split(',').nth(1) == Some(r#""type":"init""#);
    let busiest =
        events.chunk_by(|_, next| !is_init(next)).max_by_key(|incarnation| incarnation.len())?;
    let mut file = tempfile::tempfile().ok()?;
    file.write_all(busiest.concat().as_bytes()).and_then(|()| file.rewind()).ok()?;
    Some(file)
}

/// Returns the path in `cache_folder` of the class archive for this submission. The file name is a
/// hash of `jar`, the Java installation, `arguments` and the sample test.
fn archive_cache_path(
    optimizer: &StartupOptimizer<'_>,
    cache_folder: &Path,
    jar: &[u8],
    arguments: &[String],
) -> Option<PathBuf> {
    let java = optimizer.command.program.canonicalize().ok()?;
    let version = java.metadata().and_then(|metadata| metadata.modified()).ok()?;
    let key = format!("{:?}", (xxh3_128(jar), java, version, arguments, optimizer.sample_test));
    let path_hash = xxh3_64(optimizer.servers.folder.as_os_str().as_encoded_bytes());
    let folder = cache_folder.join(format!("classes-{path_hash:016x}"));
    cache::hold_until_exit(&folder);
    Some(folder.join(format!("{:032x}", xxh3_128(key.as_bytes()))))
}

/// Writes `archive` to the cache at `file`. Deletes the submission's previous archive first,
/// because each archive takes many megabytes.
fn store_in_cache(archive: &[u8], file: &Path) -> Option<()> {
    let folder = file.parent()?;
    let _ = fs::remove_dir_all(folder);
    fs::create_dir_all(folder).and_then(|()| write_if_changed(file, archive)).ok()?;
    cache::record_checksum(file).ok()
}
