//! The archive from which Gradescope makes an autograder.

use std::io::{self, Cursor, Write};
use std::path::Path;

use clap::ValueEnum;
use go_labs::build::network::uses_ports;
use go_labs::plan::is_source;
use go_labs::plan::syntax::GoFile;
use minijinja::context;
use zip::CompressionMethod::{Deflated, Stored};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::draft::File;
use super::installer::Installer;
use super::project::Kind;
use super::template::render;
use crate::settings::{FILE, GoSettings};

const SETUP: &str = include_str!("../../../templates/ci/setup.sh");
const RUN: &str = include_str!("../../../templates/ci/run_autograder");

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

/// The archive, which grades by the files `graded_by`.
pub(super) fn zip(installer: &Installer<'_>, graded_by: &[File]) -> Vec<u8> {
    let Installer { project, settings, .. } = installer;
    // The arguments of `grader new` for a submission to try the machine with.
    let starter = match project.kind {
        Kind::Rust(labs) => Some(labs.name().to_owned()),
        Kind::Servers(labs, it) => it.map(|it| format!("{} --language {}", labs.name(), it.name)),
        Kind::GoCourse => None,
    };
    let values = context! { starter, ..installer.values() };
    let text = |template| render(template, values.clone());
    let mut files = vec![
        File::program("setup.sh", text(SETUP)),
        File::program("run_autograder", text(RUN)),
        installer.script("install.sh", context! { archive => "toolkit.tar.gz", optimized => true }),
    ];
    files.extend_from_slice(graded_by);
    if project.kind == Kind::GoCourse {
        files.extend(check_of(graded_by, &settings.go));
    }
    files.push(installer.archive("toolkit.tar.gz"));
    zipped(&files).expect("memory takes what is written to it")
}

/// A package in Go that needs from the machine what the `course` does.
fn check_of(course: &[File], settings: &GoSettings) -> Vec<File> {
    let sources = course.iter().filter(|file| is_source(Path::new(&file.path)));
    let texts = sources.filter_map(|file| str::from_utf8(&file.contents).ok());
    let any = |is_so: fn(&str) -> bool| texts.clone().any(is_so);
    let mut files = CHECK.to_vec();
    files.extend(any(|text| GoFile::read(text).uses_network()).then_some(CONNECTS));
    files.extend(any(uses_ports).then_some(LISTENS));
    if any(|text| GoFile::read(text).imports.iter().any(|import| import.text == "plugin")) {
        files.extend(PLUGS_IN);
    }
    let files = files.into_iter().map(|(path, text)| File::new(path, text));
    files.chain([File::new(format!("check/{FILE}"), as_in(settings))]).collect()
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
        let is_compressed = Path::new(&file.path).extension() == Some("gz".as_ref());
        let method = if is_compressed { Stored } else { Deflated };
        let options = SimpleFileOptions::default().compression_method(method);
        zip.start_file(&file.path, options.unix_permissions(mode))?;
        zip.write_all(&file.contents)?;
    }
    Ok(zip.finish()?.into_inner())
}
