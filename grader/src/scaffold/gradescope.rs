//! The archive from which Gradescope makes an autograder.

use std::io::{self, Cursor, Write};
use std::path::{Path, PathBuf};

use clap::ValueEnum;
use go_labs::build::carried::Carried;
use go_labs::build::network::uses_ports;
use go_labs::plan::course::Course;
use go_labs::plan::is_source;
use go_labs::plan::syntax::GoFile;
use minijinja::context;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::bundle;
use super::draft::{Draft, File};
use super::template::render;
use crate::settings::{FILE, GoSettings, Settings};

const SETUP: &str = include_str!("../../templates/ci/setup.sh");
const RUN: &str = include_str!("../../templates/ci/run_autograder");

/// A package with one test. It shows whether the machine can grade Go, and once it has run, what
/// all submissions share is compiled.
const CHECK: [(&str, &str); 3] = [
    ("check/go.mod", "module check\n"),
    ("check/check.go", "package check\n"),
    (
        "check/check_test.go",
        "package check\n\nimport \"testing\"\n\nfunc TestMachine(t *testing.T) {}\n",
    ),
];
/// Another file of it, where submissions open connections.
const CONNECTS: (&str, &str) = ("check/net.go", "package check\n\nimport _ \"net\"\n");
/// Another one, where they need TCP or UDP. The log of the setup then says which network they get.
const LISTENS: (&str, &str) = (
    "check/net_test.go",
    "package check\n\nimport (\n\t\"net\"\n\t\"testing\"\n)\n\nfunc TestPort(t *testing.T) {\n\t\
     if _, err := net.Listen(\"tcp\", \"127.0.0.1:0\"); err != nil {\n\t\tt.Fatal(err)\n\t}\n}\n",
);

/// More files of it, where submissions need plugins: Go compiles its library anew for those.
const PLUGS_IN: [(&str, &str); 3] = [
    (
        "check/start.go",
        "package check\n\nimport _ \"os/exec\"\n\nconst _, _ = \"host\", \"app.so\"\n",
    ),
    (
        "check/host/host.go",
        "package main\n\nimport (\n\t_ \"net/rpc\"\n\t_ \"plugin\"\n)\n\nfunc main() {}\n",
    ),
    ("check/apps/app.go", "package main\n\nimport _ \"net/rpc\"\n"),
];

/// The archive for submissions that are made like `draft`, and graded by these files.
pub(super) fn for_drafts(draft: &Draft<'_>, graded_by: Vec<File>) -> Vec<u8> {
    let mut files = vec![
        File::program("setup.sh", draft.render(SETUP)),
        File::program("run_autograder", render(RUN, context! { go => false })),
    ];
    files.extend(graded_by);
    files.push(bundle::with_command("toolkit.tar.gz"));
    zipped(&files).expect("memory takes what is written to it")
}

/// The archive for a lab in Go with the files of `course`, graded as `settings` say.
///
/// # Errors
/// When a file of the course or the settings cannot be read.
pub(crate) fn for_go(
    course: &Course,
    carried: Carried,
    settings: &Settings,
) -> io::Result<Vec<u8>> {
    let about = context! {
        go => true,
        rust_version => env!("CARGO_PKG_RUST_VERSION"),
        packages => "python3-pip",
        install => "",
    };
    let own = match &settings.file {
        Some(file) => std::fs::read(&file.path)?,
        None => b"count = 20\n".to_vec(),
    };
    let mut files = vec![
        File::program("setup.sh", render(SETUP, about)),
        File::program("run_autograder", render(RUN, context! { go => true })),
        File::new(FILE, own),
        bundle::with_command("toolkit.tar.gz"),
        File::new(format!("check/{FILE}"), as_in(&settings.go)),
    ];
    files.extend(CHECK.map(|(path, text)| File::new(path, text)));
    let top = if carried.beside.is_empty() { "course" } else { "course/src" };
    for (folder, more) in [("course", carried.beside), ("modules", carried.modules)] {
        let file =
            |(path, bytes): (PathBuf, _)| File::new(format!("{folder}/{}", path.display()), bytes);
        files.extend(more.into_iter().map(file));
    }
    for file in course.files()? {
        let path = format!("{top}/{}", file.display());
        files.push(File::new(path, std::fs::read(course.folder.join(&file))?));
    }
    let sources = files.iter().filter(|file| is_source(Path::new(&file.path)));
    let mut texts = sources.filter_map(|file| str::from_utf8(&file.contents).ok());
    let connects = texts.clone().any(|text| GoFile::read(text).uses_network()).then_some(CONNECTS);
    let listens = texts.any(uses_ports).then_some(LISTENS);
    files.extend(connects.into_iter().chain(listens).map(|(path, text)| File::new(path, text)));
    let loads_plugins = |file: &File| {
        let imports = || GoFile::read(&String::from_utf8_lossy(&file.contents)).imports;
        is_source(Path::new(&file.path)) && imports().iter().any(|import| import.text == "plugin")
    };
    if files.iter().any(loads_plugins) {
        files.extend(PLUGS_IN.map(|(path, text)| File::new(path, text)));
    }
    zipped(&files)
}

/// Settings with which a package is built as with `settings`.
fn as_in(settings: &GoSettings) -> String {
    let clock = settings.clock.and_then(|clock| clock.to_possible_value());
    let clock = clock.map_or_else(String::new, |clock| format!("clock = {:?}\n", clock.get_name()));
    format!("[go]\n{clock}race = {}\n", settings.race)
}

/// The files as a zip, which is the same for the same files.
fn zipped(files: &[File]) -> io::Result<Vec<u8>> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for file in files {
        let mode = if file.executable { 0o755 } else { 0o644 };
        zip.start_file(&file.path, SimpleFileOptions::default().unix_permissions(mode))?;
        zip.write_all(&file.contents)?;
    }
    Ok(zip.finish()?.into_inner())
}
