//! Generates the scripts and workflows that split one `grader` command into shards, which run on
//! several machines.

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
use super::project::{Project, ProjectKind};
use super::template::render;
use crate::cli::values::Seed;
use crate::cli::{ClusterService, CommandLineParts};
use crate::exit::{Result, SETUP, Stop};
use crate::files::{self, Links, current_folder};
use crate::lab::Labs;
use crate::settings::Settings;

/// A `grader` command whose work is split across several machines.
#[derive(Debug)]
pub struct ShardedCommand {
    /// The command line that would do all the work on one machine, including a seed.
    pub command_line: CommandLineParts,
    /// Number of shards that the work is split into.
    pub shards: u64,
    /// Maximum wall-clock time for one shard, including a safety margin.
    pub shard_time_limit: Duration,
}

/// Names and templates of the files that are generated for Slurm.
const SLURM_TEMPLATES: [(&str, &str); 5] = [
    ("settings.sh", include_str!("../../../templates/cluster/slurm/settings.sh")),
    ("submit.sh", include_str!("../../../templates/cluster/slurm/submit.sh")),
    ("build.sh", include_str!("../../../templates/cluster/slurm/build.sh")),
    ("shard.sh", include_str!("../../../templates/cluster/slurm/shard.sh")),
    ("merge.sh", include_str!("../../../templates/cluster/slurm/merge.sh")),
];

/// Names and templates of the files that are generated for Kubernetes.
const KUBERNETES_TEMPLATES: [(&str, &str); 9] = [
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

/// Path of the `grader` executable in the container image for Kubernetes.
const GRADER_PATH_IN_IMAGE: &str = "/toolkit/target/release/grader";
const GRADER_PATH_ON_GITHUB: &str = "~/toolkit/target/release/grader";
const GRADER_PATH_ON_GITLAB: &str = ".ci-cache/toolkit/target/release/grader";

/// Maximum size in bytes of a previously generated file from which the seed is read.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// File name of the toolkit archive from which the container image is built.
const ARCHIVE_FILE: &str = "grader.tar.gz";

/// Path of the script that installs the grader on GitHub and GitLab. A package may have its own
/// install script in the same folder, so this script has a different name.
const INSTALL_SCRIPT_PATH: &str = "ci/install-grader-all.sh";

/// Describes how the shards of a command write their partial results, and where the merged results
/// are written.
struct ShardOutputs {
    /// The command-line option that specifies where a shard writes its partial result.
    option: &'static str,
    /// The suffix of the file name of a shard's partial result.
    suffix: &'static str,
    /// Whether the sharded command merges the partial results itself, and runs any work that is
    /// missing from them.
    merges_itself: bool,
    /// The options that write the merged results, each with its default file name.
    results: &'static [(&'static str, &'static str)],
}

impl ShardOutputs {
    fn for_command(command: &str) -> Self {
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
        Self { option, suffix, merges_itself: joins, results }
    }
}

impl ShardedCommand {
    fn shard_outputs(&self) -> ShardOutputs {
        ShardOutputs::for_command(
            &self.command_line.command.first().expect("a command").to_string_lossy(),
        )
    }

    /// Adds options that write the results to `folder`, unless the command line already specifies a
    /// result path.
    pub fn with_results_in(mut self, folder: &Path) -> Self {
        if !self.command_line.output_paths.is_empty() {
            return self;
        }
        for (option, name) in self.shard_outputs().results {
            let file = folder.join(name).into_os_string();
            self.command_line.output_options.extend([OsString::from(option), file.clone()]);
            self.command_line.output_paths.push(file);
        }
        self
    }

    /// Returns the files that run the shards on `engine`. `out` is the folder that the files will
    /// be written to.
    pub fn files(
        &self,
        engine: ClusterService,
        out: &Path,
        settings: &Settings,
    ) -> Result<Vec<File>> {
        let project = Project { name: String::new(), kind: ProjectKind::Rust(Labs::built_in()) };
        let installer = Installer::new(&project, settings)?.with_all_targets();
        let workflow = |path: &str, text: &str, values: Value| {
            let values = context! {
                script => INSTALL_SCRIPT_PATH,
                ..merge_maps([values, installer.template_values()])
            };
            let workflow = File::new(path, render(text, values));
            [workflow]
                .into_iter()
                .chain(ci::install_files(&installer, INSTALL_SCRIPT_PATH))
                .collect()
        };
        Ok(match engine {
            ClusterService::Slurm => {
                let program = std::env::current_exe().map_err(|error| {
                    Stop::new(
                        SETUP,
                        format!("cannot determine the path of the `grader` executable: {error}"),
                    )
                })?;
                let values = self.template_values(&replay::line([program]), str::to_owned);
                let folder = replay::line([current_folder()?]);
                let results = replay::line(&self.command_line.output_paths);
                let values = context! { folder, results, ..values };
                SLURM_TEMPLATES.iter().map(|file| render_file(file, &values)).collect()
            }
            ClusterService::Kubernetes => {
                let values = context! {
                    folder => replay::line([current_folder()?]),
                    archive => to_json(&out.join(ARCHIVE_FILE).to_string_lossy()),
                    // End the path with a slash, so that the whole content of the folder is copied.
                    scripts => to_json(&out.join("").to_string_lossy()),
                    results => replay::line(&self.command_line.output_paths),
                    ..self.template_values(GRADER_PATH_IN_IMAGE, str::to_owned)
                };
                let files = KUBERNETES_TEMPLATES.iter().map(|file| render_file(file, &values));
                files.chain([File::new(ARCHIVE_FILE, bundle::archive_with_executable())]).collect()
            }
            ClusterService::Github => {
                let text = include_str!("../../../templates/cluster/github.yml");
                // Escape `${{`, because GitHub would evaluate the text in `${{ … }}` as an
                // expression.
                let values = self.template_values(GRADER_PATH_ON_GITHUB, |text| {
                    text.replace("${{", "${{ '${{' }}")
                });
                workflow(
                    ".github/workflows/shards.yml",
                    &ci::insert_setup_steps(text, ci::GITHUB_SETUP_STEPS),
                    values,
                )
            }
            ClusterService::Gitlab => {
                let text = include_str!("../../../templates/cluster/gitlab.yml");
                let values = self.template_values(GRADER_PATH_ON_GITLAB, str::to_owned);
                workflow(
                    ".gitlab-ci.yml",
                    &ci::insert_setup_steps(text, ci::GITLAB_SETUP_STEPS),
                    values,
                )
            }
        })
    }

    /// Returns the variables for the templates. `program` is the path of the grader, quoted for a
    /// shell. `escape` is applied to all text that comes from the user's command line.
    fn template_values(&self, program: &str, escape: impl Fn(&str) -> String) -> Value {
        let CommandLineParts { global, command, output_options, output_paths } = &self.command_line;
        let ShardOutputs { option, suffix, merges_itself, .. } = self.shard_outputs();
        let line = |words: &[OsString]| escape(&replay::line(words));
        let file = |file: &OsString| escape(&harmless::line(&file.to_string_lossy()));
        let files: Vec<String> = output_paths.iter().map(file).collect();
        context! {
            grader => [program, &line(global)].join(" ").trim_end(),
            command => line(command),
            outputs => line(output_options),
            // Format the list as JSON, which is also valid YAML.
            paths => to_json(&files),
            files,
            option,
            suffix,
            joins => merges_itself,
            shards => self.shards,
            minutes => self.shard_time_limit.as_secs().div_ceil(60),
            rust_version => crate::build::packaged::rust_version_to_install(),
        }
    }
}

/// Returns the base seed of the files that were previously generated for `engine` in `out`, if
/// there are any. With this seed, repeating the command generates identical files.
pub fn existing_seed(engine: ClusterService, out: &Path) -> Option<Seed> {
    let file = match engine {
        ClusterService::Slurm | ClusterService::Kubernetes => "settings.sh",
        ClusterService::Github => ".github/workflows/shards.yml",
        ClusterService::Gitlab => ".gitlab-ci.yml",
    };
    let text = files::text(&out.join(file), MAX_FILE_BYTES, Links::Followed).ok()?;
    let (_, seed) = text.split_once(" --seed ")?;
    let end = seed.find(|c: char| !c.is_ascii_digit())?;
    seed[..end].parse().ok()
}

/// Renders one pair of a file name and a template. The file is executable if it starts with `#!`.
fn render_file(&(name, text): &(&str, &str), values: &Value) -> File {
    let text = render(text, values.clone());
    if text.starts_with("#!") { File::new_executable(name, text) } else { File::new(name, text) }
}

/// Serializes `value` as JSON. The result is also valid in YAML and in a Containerfile.
fn to_json(value: &(impl Serialize + ?Sized)) -> String {
    serde_json::to_string(value).expect("texts are always JSON")
}
