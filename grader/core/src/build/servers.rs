//! Prepares servers in languages other than Rust. It copies and builds the submission, and resolves
//! the command that starts a server.

mod build_command;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use confine::files::Unreadable;
use confine::place::{is_public, open_folder};
use confine::protection::Kind;
use confine::{Protection, Sandbox};
use grader_base::work::{self, Files};
use grader_go::build::{library, servers as go};
use protocol::{NodeCommand, cut, harmless};
use tempfile::TempDir;
use xxhash_rust::xxh3::xxh3_64;

use self::build_command::BuildCommand;
use super::builder::RustBuilder;
use super::cache;
use crate::exit::{Result, Stop};
use crate::machine;
use crate::package::NODE_MANIFEST;
use crate::plan::command::ServerSpec;
use crate::plan::command::program::{
    ResolvedCommand, resolve_command, resolve_command_in, search_path, split_command,
    standard_tool_name,
};
use crate::plan::submission::Source;

/// The servers of a submission, built and ready to start.
pub(super) struct PreparedServers {
    /// The command that starts one server.
    pub(super) command: NodeCommand,
    /// The folders that a server may read.
    pub(super) readable_folders: Vec<PathBuf>,
    /// The temporary copy of the submission. It must not be dropped while the servers use it.
    pub(super) staging_dir: Option<TempDir>,
    /// Notes for the report on how the copied files and the resolved command differ from the
    /// original submission.
    pub(super) notes: Vec<String>,
}

/// Prepares `servers` to be started. Normally, this copies the submission and runs its build
/// command, if it has one. If `cache_dir` is given, the build outputs and the caches of the build
/// tools are stored there.
pub(super) fn prepare(
    servers: &ServerSpec,
    cache_dir: Option<&Path>,
    builder: &RustBuilder<'_>,
) -> Result<PreparedServers> {
    servers.check_length().map_err(|error| invalid_command_error(servers, error))?;
    let sandbox = builder.sandbox;
    let is_readable = |folder| !sandbox.has_ids() || (sandbox.is_open(folder) && is_public(folder));
    // Run a command from `--node` in the original folder, because the user may refer to any file on
    // this machine.
    if !servers.is_from_manifest && is_readable(&servers.folder) {
        return resolve_servers(servers, &servers.folder, None, sandbox);
    }
    let (mut files, packages) = servers.files_with_note();
    let notes: Vec<String> = omitted_files_note(&files).into_iter().chain(packages).collect();
    let stage = open_folder("servers-", sandbox.temp()).map_err(create_folder_error)?;
    if let Some(build_command) = &servers.build {
        let cached_build =
            cache_dir.map(|cache_dir| cache_dir.join(build_key(build_command, servers, builder)));
        let _hold = cached_build.as_deref().map(cache::hold);
        if let Some(cached_build) =
            cached_build.as_ref().filter(|cached_build| cache::is_intact(cached_build))
        {
            files = read_build_outputs(&cached_build.join(BUILD_DIR))?;
        } else {
            write_files(&mut files, build_command, &stage.path().join(BUILD_DIR))?;
            let result = build(build_command, servers, stage.path(), cache_dir, builder);
            cache::trim();
            if result.is_err() && cache_dir.is_some() && builder.interrupt.signal().is_none() {
                cache::check()?;
            }
            result.map_err(|stop| with_file_notes(stop, &notes))?;
            // Give the servers a copy of the build outputs. The original files belong to the user
            // ID that ran the build, and may be symlinks.
            files = read_build_outputs(&stage.path().join(BUILD_DIR))?;
            for subfolder in [BUILD_DIR, TEMP_DIR] {
                // Ignore errors, because the folder is also removed together with the staging
                // folder.
                let _ = fs::remove_dir_all(stage.path().join(subfolder));
            }
            if let (Some(cache_dir), Some(cached_build)) = (cache_dir, &cached_build) {
                let cache_error = |error| cache::explain(create_folder_error(error));
                let temp_dir = cache::temp_folder(cache_dir, "building").map_err(cache_error)?;
                files.write(&temp_dir.path().join(BUILD_DIR)).map_err(cache_error)?;
                cache::keep(temp_dir, cached_build).map_err(cache_error)?;
            }
        }
    }
    let folder = stage.path().join("submission");
    write_files(&mut files, &servers.command, &folder)?;
    let prepared = resolve_servers(servers, &folder, Some(stage), sandbox);
    let mut prepared = prepared.map_err(|stop| with_file_notes(stop, &notes))?;
    prepared.notes.extend(
        notes.into_iter().chain(servers.system_packages_note(&files, &prepared.readable_folders)),
    );
    Ok(prepared)
}

/// Returns the cache key for the outputs of the build command `text`. The key depends on the
/// compilers, because one Java version may not run code that another version compiled.
fn build_key(text: &str, servers: &ServerSpec, builder: &RustBuilder<'_>) -> String {
    let go =
        uses_go(text, &servers.folder).then(|| go::commands(builder.go_toolchain).ok()?).flatten();
    let path = search_path(go);
    let compilers = [text, "go", "javac"].map(|command| {
        let resolution =
            resolve_command_in(&path, command, &servers.folder, true, builder.sandbox).ok()?;
        let program = resolution.command.program.canonicalize().ok()?;
        Some((program.metadata().ok()?.modified().ok()?, program))
    });
    let sources = super::digest(&Source::Command(servers.clone()));
    format!("{sources}-{:016x}", xxh3_64(format!("{compilers:?}").as_bytes()))
}

/// Resolves the command that starts `servers`, whose files are in `folder`.
fn resolve_servers(
    servers: &ServerSpec,
    folder: &Path,
    staging_dir: Option<TempDir>,
    sandbox: &Sandbox,
) -> Result<PreparedServers> {
    let ResolvedCommand { command, readable_paths, replaced_program } =
        resolve_command(&servers.command, folder, servers.is_from_manifest, sandbox)
            .map_err(|error| invalid_command_error(servers, error))?;
    let used_program = command.program.file_name().unwrap_or_default().display();
    let note = |requested| {
        harmless::line(&format!(
            "the submission's command specifies `{requested}`, but the grader runs \
             `{used_program}` instead"
        ))
    };
    // Add a note only if the command asked for a specific version of a tool, and another program is
    // started instead. Another name for the same tool needs no note.
    let has_version = |requested: &String| {
        requested.ends_with(|c: char| c.is_ascii_digit())
            && !requested.ends_with(&*used_program.to_string())
    };
    let notes = replaced_program.filter(has_version).map(note).into_iter().collect();
    let command = NodeCommand { implements: servers.implements.clone(), ..command };
    Ok(PreparedServers { command, readable_folders: readable_paths, staging_dir, notes })
}

/// Returns a note about the files that were left out when the submission was copied, or `None` if
/// no file was left out.
fn omitted_files_note(files: &Files) -> Option<String> {
    let (path, reason) = files.left_out.first_key_value()?;
    let more = files.left_out.len() - 1;
    let more = if more > 0 { format!(" (and {more} more)") } else { String::new() };
    Some(harmless::line(&format!(
        "the grader skipped `{0}`{more} when copying the submission's files. The file `{0}` \
         {reason}",
        path.display()
    )))
}

/// Adds `notes` about the submission's files to the error `stop`, because they may explain its
/// cause.
pub(super) fn with_file_notes(stop: Stop, notes: &[String]) -> Stop {
    Stop { on_files: notes.into(), ..stop.with_notes(notes) }
}

/// Reads all files that a build has left in `folder`.
pub(super) fn read_build_outputs(folder: &Path) -> Result<Files> {
    // Reject a symlink, because the build command may have replaced its folder with a link.
    if folder.is_symlink() {
        return Err(Stop::does_not_build(format!("{} {}", folder.display(), Unreadable::Link)));
    }
    Ok(Files::read(folder, work::Rules { takes: &|_| true, ..work::Rules::default() }))
}

/// Writes `files` to `folder`, and lets all users execute the program that the command `text`
/// starts. The linker cannot set this permission during the build, because the sandbox does not
/// allow changing a file's mode through its path.
fn write_files(files: &mut Files, text: &str, folder: &Path) -> Result<()> {
    let program = shlex::split(text).and_then(|words| words.into_iter().next()).unwrap_or_default();
    if let Some(file) = files.taken.get_mut(Path::new(program.trim_start_matches("./"))) {
        file.is_program = true;
    }
    files.write(folder).map_err(create_folder_error)
}

/// Name of the subfolder of the staging folder in which a submission is built.
const BUILD_DIR: &str = "build";
/// Name of the subfolder of the staging folder that holds the temporary files of a build.
const TEMP_DIR: &str = "temp";

fn create_folder_error(error: io::Error) -> Stop {
    machine::fault("cannot create a folder for the submission", error)
}

/// Returns the error for an invalid command of `servers`. The submission is blamed if the command
/// comes from its `node.toml`. Otherwise, it is a usage error in `--node`.
fn invalid_command_error(servers: &ServerSpec, error: anyhow::Error) -> Stop {
    if servers.is_from_manifest {
        Stop::does_not_build(error.context(NODE_MANIFEST))
    } else {
        Stop::usage(error.context("--node"))
    }
}

/// Builds the copy of the submission in `stage` with the build command `text`.
fn build(
    text: &str,
    servers: &ServerSpec,
    stage: &Path,
    cache_dir: Option<&Path>,
    builder: &RustBuilder<'_>,
) -> Result<()> {
    let RustBuilder { sandbox, interrupt, .. } = *builder;
    let [build_dir, temp] = [BUILD_DIR, TEMP_DIR].map(|name| stage.join(name));
    let uses_go = uses_go(text, &build_dir);
    let path = &search_path(if uses_go { go::commands(builder.go_toolchain)? } else { None });
    let resolved = |text| resolve_command_in(path, text, &build_dir, true, sandbox);
    let ResolvedCommand { command, mut readable_paths, .. } =
        resolved(text).map_err(|error| invalid_command_error(servers, error))?;
    // Accept only a `go` with an absolute path, and never a path from the submission. This `go`
    // precompiles the Go standard library, which all submissions share.
    let go = uses_go.then(|| resolved("go").ok()).flatten();
    let go = go.filter(|go| go.command.program.is_absolute()).map(|go| {
        readable_paths.extend(go.readable_paths);
        go.command.program
    });
    let version_note = go.as_ref().and_then(|go| go::fit(&build_dir, go));
    // Give each submission a separate cache, because a submission could use a shared cache to
    // inject files into other builds. If the sandbox runs each job under its own user ID, use a
    // temporary cache. A job then cannot use the files that an earlier job has left.
    let cache_name =
        format!("cache-{:016x}", xxh3_64(servers.folder.as_os_str().as_encoded_bytes()));
    let cache =
        cache_dir.filter(|_| !sandbox.has_ids()).map(|cache_dir| cache_dir.join(cache_name));
    if let Some(folder) = &cache {
        cache::hold_until_exit(folder);
        cache::remove_if_damaged(folder);
    }
    let is_cache_kept = cache.is_some();
    let cache = cache.unwrap_or_else(|| temp.clone());
    // Copy the precompiled Go standard library only into a new cache. A cache that a build has used
    // may contain symlinks that redirect the copy to any location.
    if let Some(go) = go.filter(|_| !cache.exists()) {
        library::fill(&cache, &go, &builder.toolkit.cache_root(), sandbox, interrupt)?;
    }
    let folders = [Some(&*temp), Some(&*cache), cache_dir];
    folders.into_iter().flatten().try_for_each(fs::create_dir_all).map_err(create_folder_error)?;
    let build = BuildCommand {
        text,
        command: &command,
        reads: &readable_paths,
        path,
        cache: &cache,
        temp: &temp,
    };
    let result = build.run(sandbox, interrupt);
    if is_cache_kept {
        // If this fails, the next build probably starts with an empty cache.
        let _ = cache::record_files(&cache);
    }
    result.map_err(|stop| stop.with_notes(version_note.as_slice()))
}

/// Returns whether the command `text`, which builds the submission in `folder`, is likely to call
/// `go`.
fn uses_go(text: &str, folder: &Path) -> bool {
    let program =
        split_command(text, true).ok().and_then(|words| standard_tool_name(words.first()?));
    program == Some("go") || folder.join("go.mod").is_file()
}

/// Returns a warning if this machine lacks a sandbox feature that is needed to isolate servers from
/// each other.
pub fn isolation_warning(sandbox: &Sandbox) -> Option<String> {
    let needed = sandbox.protections().into_iter();
    let needed =
        needed.filter(|protection| matches!(protection.kind, Kind::Files | Kind::SystemCalls));
    let missing = needed.filter_map(|Protection { kind, status: standing }| {
        Some(format!("the sandbox cannot restrict access to {kind} ({})", standing.err()?))
    });
    let missing: Vec<String> = missing.collect();
    let missing = (!missing.is_empty()).then(|| missing.join(", "))?;
    Some(format!(
        "on this machine, servers written in languages other than Rust are not isolated from each \
         other: {missing}"
    ))
}

/// Sanitizes and truncates the `lines` that a submission printed, and joins them into one string.
pub(super) fn sanitize_output(lines: &[String]) -> String {
    lines.iter().map(|line| cut(&harmless::line(line)) + "\n").collect()
}
