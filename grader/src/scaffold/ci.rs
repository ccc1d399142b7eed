//! Files for a course's machines, where nobody has installed the grader.

use super::draft::{Draft, File};
use super::{bundle, course, gradescope};
use crate::cli::Ci;
use crate::exit::Result;
use crate::settings::{FILE, ProofSettings, Settings};

/// Where the workflows of GitHub and GitLab look for the grader's sources.
const SOURCES: &str = "ci/grader.tar.gz";

/// The beginning of a job on GitHub, and on GitLab: it has the grader afterwards.
pub(super) const GITHUB: &str = include_str!("../../templates/ci/github-grader.yml");
pub(super) const GITLAB: &str = include_str!("../../templates/ci/gitlab-grader.yml");

/// The settings file of an autograder.
const SETTINGS: &str = include_str!("../../templates/ci/grader.toml");

/// The template `text`, with the beginning of its jobs, which builds this `part` of the toolkit.
pub(super) fn with_grader(text: &str, setup: &str, part: &str) -> String {
    text.replace("{{ setup }}\n", setup).replace("{{ part }}", part)
}

/// The sources of the grader, for the workflows of GitHub and GitLab.
pub(super) fn sources() -> File {
    bundle::with_command(SOURCES)
}

/// The settings by which services grade packages like `draft`. `None` where the course has neither
/// tests nor a reference of its own, so that nothing can be wrong with them.
pub(crate) fn own_settings(draft: &Draft<'_>, settings: &Settings) -> Result<Option<Settings>> {
    let ProofSettings { reference, starter, .. } = &settings.proof;
    if !course::has_own_tests(settings) && reference.is_none() && starter.is_none() {
        return Ok(None);
    }
    let files = course::for_autograder(draft.render(SETTINGS), settings)?;
    let file = files.iter().find(|file| file.path == FILE).expect("an autograder has settings");
    settings.of_autograder(&String::from_utf8_lossy(&file.contents)).map(Some)
}

/// The files that `service` needs besides those of `draft`.
pub(crate) fn files(service: Ci, draft: &Draft<'_>, settings: &Settings) -> Result<Vec<File>> {
    let graded_by = course::for_autograder(draft.render(SETTINGS), settings)?;
    let within = |folder: &str| -> Vec<File> {
        let moved = |file: &File| File::new(format!("{folder}/{}", file.path), &*file.contents);
        graded_by.iter().map(moved).collect()
    };
    // The argument of `all.sh`. Only a course's own crates need more than the packaged judge.
    let part = match draft.language {
        _ if settings.build.changes_judge() => "all",
        Some(_) => "nothing",
        None => "node",
    };
    let workflow = |path: &str, text: &str, setup: &str| {
        let text = draft.render(&with_grader(text, setup, part));
        if !settings.build.has_course() {
            return vec![File::new(path, text), sources()];
        }
        let text = text.replace("grader run", "grader run --config ci/course/grader.toml");
        [vec![File::new(path, text), sources()], within("ci/course")].concat()
    };
    Ok(match service {
        Ci::GitHub => {
            let text = include_str!("../../templates/ci/github.yml");
            workflow(".github/workflows/grade.yml", text, GITHUB)
        }
        Ci::GitLab => {
            workflow(".gitlab-ci.yml", include_str!("../../templates/ci/gitlab.yml"), GITLAB)
        }
        Ci::Gradescope => {
            vec![File::new("autograder.zip", gradescope::for_drafts(draft, graded_by.clone()))]
        }
        Ci::Classroom50 => {
            let script = include_str!("../../templates/ci/autograder.py");
            let script = draft.render(&with_grader(script, "", part));
            let script = File::new("classroom50/autograder.py", script);
            let toolkit = bundle::with_command("classroom50/toolkit.tar.gz");
            [vec![script, toolkit], within("classroom50")].concat()
        }
    })
}
