//! Files with which several machines share the work of one command.

use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

use minijinja::value::merge_maps;
use minijinja::{Value, context};
use protocol::harmless;
use reports::replay;
use serde::Serialize;

use super::bundle;
use super::ci;
use super::draft::File;
use super::installer::Installer;
use super::project::{Kind, Project};
use super::template::render;
use crate::cli::values::Seed;
use crate::cli::{Engine, Typed};
use crate::exit::{Result, SETUP, Stop};
use crate::files::{self, Links, current_folder};
use crate::lab::Labs;
use crate::settings::Settings;

/// The work that is shared.
#[derive(Debug)]
pub struct Work {
    /// The command that would do it on one machine, with a seed.
    pub typed: Typed,
    /// Number of shards.
    pub shards: u64,
    /// Wall time that a shard may take, with a margin.
    pub time: Duration,
}

/// Files of the folder for Slurm.
const SLURM: [(&str, &str); 5] = [
    ("settings.sh", include_str!("../../../templates/cluster/slurm/settings.sh")),
    ("submit.sh", include_str!("../../../templates/cluster/slurm/submit.sh")),
    ("build.sh", include_str!("../../../templates/cluster/slurm/build.sh")),
    ("shard.sh", include_str!("../../../templates/cluster/slurm/shard.sh")),
    ("merge.sh", include_str!("../../../templates/cluster/slurm/merge.sh")),
];

/// Files of the folder for Kubernetes.
const KUBERNETES: [(&str, &str); 9] = [
    ("settings.sh", include_str!("../../../templates/cluster/kubernetes/settings.sh")),
    ("Containerfile", include_str!("../../../templates/cluster/kubernetes/Containerfile")),
    (
        "Containerfile.dockerignore",
        include_str!("../../../templates/cluster/kubernetes/Containerfile.dockerignore"),
    ),
    ("build.sh", include_str!("../../../templates/cluster/kubernetes/build.sh")),
    (
        "shards.yaml",
        concat!(
            include_str!("../../../templates/cluster/kubernetes/container.yaml"),
            include_str!("../../../templates/cluster/kubernetes/shards.yaml"),
        ),
    ),
    (
        "merge.yaml",
        concat!(
            include_str!("../../../templates/cluster/kubernetes/container.yaml"),
            include_str!("../../../templates/cluster/kubernetes/merge.yaml"),
        ),
    ),
    ("shard.sh", include_str!("../../../templates/cluster/kubernetes/shard.sh")),
    ("merge.sh", include_str!("../../../templates/cluster/kubernetes/merge.sh")),
    ("submit.sh", include_str!("../../../templates/cluster/kubernetes/submit.sh")),
];

/// Where the grader is on the machines of each service.
const IN_IMAGE: &str = "/toolkit/target/release/grader";
const ON_GITHUB: &str = "~/toolkit/target/release/grader";
const ON_GITLAB: &str = ".ci-cache/toolkit/target/release/grader";

/// Bytes that one of the files may have, if it is ours.
const CAP: u64 = 1 << 20;

/// The grader's sources, for the image.
const ARCHIVE_FILE: &str = "grader.tar.gz";

/// The script that installs the grader on GitHub and GitLab. A package's own may lie beside it.
const SCRIPT: &str = "ci/install-grader-all.sh";

/// How the shards of a command leave their parts, and where the whole goes.
struct Parts {
    /// The option that names the part of a shard.
    option: &'static str,
    /// The end of a part's name.
    suffix: &'static str,
    /// Whether the command itself joins them, and does what is missing.
    joins: bool,
    /// Options for the results of the whole, each with a place.
    results: &'static [(&'static str, &'static str)],
}

impl Parts {
    fn of(command: &str) -> Self {
        let (option, suffix, joins, results): (_, _, _, &[_]) = match command {
            "class" => ("--out", "", true, &[("--out", "grades")]),
            "explore" => ("--json", ".json", true, &[("--json", "found.json")]),
            "audit" => {
                let results = &[("--json", "audit.json"), ("--html", "audit.html")];
                ("--json", ".json", true, results)
            }
            _ => {
                let results = &[("--json", "report.json"), ("--html", "report.html")];
                ("--part", ".jsonl", false, results)
            }
        };
        Self { option, suffix, joins, results }
    }
}

impl Work {
    fn parts(&self) -> Parts {
        Parts::of(&self.typed.command.first().expect("a command").to_string_lossy())
    }

    /// The same, with its result in `folder` unless another place was typed.
    pub fn with_results_in(mut self, folder: &Path) -> Self {
        if !self.typed.results.is_empty() {
            return self;
        }
        for (option, name) in self.parts().results {
            let file = folder.join(name).into_os_string();
            self.typed.outputs.extend([OsString::from(option), file.clone()]);
            self.typed.results.push(file);
        }
        self
    }

    /// The files for `engine`, to stand in `out`.
    pub fn files(&self, engine: Engine, out: &Path, settings: &Settings) -> Result<Vec<File>> {
        let project = Project { name: String::new(), kind: Kind::Rust(Labs::built_in()) };
        let installer = Installer::new(&project, settings)?.for_all();
        let workflow = |path: &str, text: &str, values: Value| {
            let values = context! { script => SCRIPT, ..merge_maps([values, installer.values()]) };
            let workflow = File::new(path, render(text, values));
            [workflow].into_iter().chain(ci::installation(&installer, SCRIPT)).collect()
        };
        Ok(match engine {
            Engine::Slurm => {
                let program = std::env::current_exe().map_err(|error| {
                    Stop::new(SETUP, format!("cannot find out where the grader is: {error}"))
                })?;
                let values = self.values(&replay::line([program]), str::to_owned);
                let folder = replay::line([current_folder()?]);
                let results = replay::line(&self.typed.results);
                let values = context! { folder, results, ..values };
                SLURM.iter().map(|file| rendered(file, &values)).collect()
            }
            Engine::Kubernetes => {
                let values = context! {
                    folder => replay::line([current_folder()?]),
                    archive => json(&out.join(ARCHIVE_FILE).to_string_lossy()),
                    // Of a folder, all that is in it is copied.
                    scripts => json(&out.join("").to_string_lossy()),
                    results => replay::line(&self.typed.results),
                    ..self.values(IN_IMAGE, str::to_owned)
                };
                let files = KUBERNETES.iter().map(|file| rendered(file, &values));
                files.chain([File::new(ARCHIVE_FILE, bundle::with_command())]).collect()
            }
            Engine::Github => {
                let text = include_str!("../../../templates/cluster/github.yml");
                // GitHub would compute what stands in `${{ … }}`.
                let values = self.values(ON_GITHUB, |text| text.replace("${{", "${{ '${{' }}"));
                workflow(".github/workflows/shards.yml", &ci::with_grader(text, ci::GITHUB), values)
            }
            Engine::Gitlab => {
                let text = include_str!("../../../templates/cluster/gitlab.yml");
                let values = self.values(ON_GITLAB, str::to_owned);
                workflow(".gitlab-ci.yml", &ci::with_grader(text, ci::GITLAB), values)
            }
        })
    }

    /// The values that the templates name. `program` is the grader, as a shell reads it; `escape`
    /// is for all that a person has typed.
    fn values(&self, program: &str, escape: impl Fn(&str) -> String) -> Value {
        let Typed { global, command, outputs, results } = &self.typed;
        let Parts { option, suffix, joins, .. } = self.parts();
        let line = |words: &[OsString]| escape(&replay::line(words));
        let file = |file: &OsString| escape(&harmless::line(&file.to_string_lossy()));
        let files: Vec<String> = results.iter().map(file).collect();
        context! {
            grader => [program, &line(global)].join(" ").trim_end(),
            command => line(command),
            outputs => line(outputs),
            // A list in JSON is one in YAML.
            paths => json(&files),
            files,
            option,
            suffix,
            joins,
            shards => self.shards,
            minutes => self.time.as_secs().div_ceil(60),
            rust_version => crate::build::packaged::rust_for_machines(),
        }
    }
}

/// The base seed of the files for `engine` that are in `out` already: so the same command makes the
/// same files again.
pub fn seed_in(engine: Engine, out: &Path) -> Option<Seed> {
    let file = match engine {
        Engine::Slurm | Engine::Kubernetes => "settings.sh",
        Engine::Github => ".github/workflows/shards.yml",
        Engine::Gitlab => ".gitlab-ci.yml",
    };
    let text = files::text(&out.join(file), CAP, Links::Followed).ok()?;
    let (_, seed) = text.split_once(" --seed ")?;
    let end = seed.find(|c: char| !c.is_ascii_digit())?;
    seed[..end].parse().ok()
}

/// A file of a folder: its name and its template.
fn rendered(&(name, text): &(&str, &str), values: &Value) -> File {
    let text = render(text, values.clone());
    if text.starts_with("#!") { File::program(name, text) } else { File::new(name, text) }
}

/// `value` as JSON, which is YAML, too, and what a container's file reads.
fn json(value: &(impl Serialize + ?Sized)) -> String {
    serde_json::to_string(value).expect("texts are always JSON")
}
