//! Builds the zip archive from which Gradescope creates an autograder.

use std::io::{self, Cursor, Write};
use std::path::Path;

use clap::ValueEnum;
use grader_go::build::network::uses_ports;
use grader_go::plan::is_source;
use grader_go::plan::syntax::GoFile;
use minijinja::context;
use zip::CompressionMethod::{Deflated, Stored};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::draft::File;
use super::installer::Installer;
use super::project::ProjectKind;
use super::template::render;
use crate::settings::{FILE_NAME, GoSettings};

const SETUP_TEMPLATE: &str = include_str!("../../../templates/ci/setup.sh");
const RUN_TEMPLATE: &str = include_str!("../../../templates/ci/run_autograder");

/// The files of a Go package with one test, which checks that the machine can grade Go. Running the
/// test also compiles the code that all submissions share.
const CHECK_PACKAGE_FILES: [(&str, &str); 3] = [
    ("check/go.mod", "module check\n"),
    ("check/check.go", "package check\n"),
    (
        "check/check_test.go",
        "package check\n\nimport \"testing\"\n\nfunc TestMachine(t *testing.T) {}\n",
    ),
];
/// An extra file for the Go package that checks the machine. The file is added if a Go file of the
/// course uses the network.
const NET_CHECK_FILE: (&str, &str) = ("check/net.go", "package check\n\nimport _ \"net\"\n");
/// An extra file for the Go package that checks the machine. The file is added if a Go file of the
/// course uses TCP or UDP. With this file, the setup log reports which kind of network access
/// submissions get.
const PORT_CHECK_FILE: (&str, &str) = (
    "check/net_test.go",
    "package check\n\nimport (\n\t\"net\"\n\t\"testing\"\n)\n\nfunc TestPort(t *testing.T) {\n\t\
     if _, err := net.Listen(\"tcp\", \"127.0.0.1:0\"); err != nil {\n\t\tt.Fatal(err)\n\t}\n}\n",
);

/// Extra files for the Go package that checks the machine. The files are added if a Go file of the
/// course imports `plugin`, because Go recompiles its standard library for plugins.
const PLUGIN_CHECK_FILES: [(&str, &str); 3] = [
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

/// Returns the autograder as a zip archive. `grading_files` contains the settings and tests that
/// the autograder uses.
pub(super) fn autograder_zip(installer: &Installer<'_>, grading_files: &[File]) -> Vec<u8> {
    let Installer { project, settings, .. } = installer;
    // The setup script tests the machine with a starter project. Build the `grader new` arguments
    // that create this project.
    let starter = match project.kind {
        ProjectKind::Rust(labs) => Some(labs.name().to_owned()),
        ProjectKind::Servers(labs, lang) => {
            lang.map(|lang| format!("{} --language {}", labs.name(), lang.name))
        }
        ProjectKind::GoCourse => None,
    };
    let values = context! { starter, ..installer.template_values() };
    let text = |template| render(template, values.clone());
    let mut files = vec![
        File::new_executable("setup.sh", text(SETUP_TEMPLATE)),
        File::new_executable("run_autograder", text(RUN_TEMPLATE)),
        installer.script("install.sh", context! { archive => "toolkit.tar.gz", optimized => true }),
    ];
    files.extend_from_slice(grading_files);
    if project.kind == ProjectKind::GoCourse {
        files.extend(machine_check_package(grading_files, &settings.go));
    }
    files.push(installer.archive("toolkit.tar.gz"));
    pack_zip(&files).expect("memory takes what is written to it")
}

/// Returns the Go package with which the setup script checks the machine. The package uses the same
/// features, such as networking and plugins, as the Go files in `course`.
fn machine_check_package(course: &[File], settings: &GoSettings) -> Vec<File> {
    let sources = course.iter().filter(|file| is_source(Path::new(&file.path)));
    let texts = sources.filter_map(|file| str::from_utf8(&file.contents).ok());
    let any_source = |predicate: fn(&str) -> bool| texts.clone().any(predicate);
    let mut files = CHECK_PACKAGE_FILES.to_vec();
    files.extend(any_source(|text| GoFile::read(text).uses_network()).then_some(NET_CHECK_FILE));
    files.extend(any_source(uses_ports).then_some(PORT_CHECK_FILE));
    if any_source(|text| GoFile::read(text).imports.iter().any(|import| import.text == "plugin")) {
        files.extend(PLUGIN_CHECK_FILES);
    }
    let files = files.into_iter().map(|(path, text)| File::new(path, text));
    files.chain([File::new(format!("check/{FILE_NAME}"), go_settings_text(settings))]).collect()
}

/// Returns the text of a settings file that selects the same Go clock and race detector mode as
/// `settings`.
fn go_settings_text(settings: &GoSettings) -> String {
    let clock = settings.clock.and_then(|clock| clock.to_possible_value());
    let clock = clock.map_or_else(String::new, |clock| format!("clock = {:?}\n", clock.get_name()));
    format!("[go]\n{clock}race = {}\n", settings.race)
}

/// Packs `files` into a zip archive. The same files always produce the same bytes.
fn pack_zip(files: &[File]) -> io::Result<Vec<u8>> {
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
