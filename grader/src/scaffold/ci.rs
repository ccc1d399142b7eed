//! Files for a course's machines, where nobody has installed the grader: it is built there, from
//! the toolkit in it.

use super::draft::{Draft, File};
use super::gradescope;
use crate::cli::Ci;
use crate::plan::embedded::ARCHIVE;

/// Where the workflows of GitHub and GitLab look for the grader's sources.
const SOURCES: &str = "ci/grader.tar.gz";

/// The beginning of a job on GitHub, and on GitLab: it has the grader afterwards.
pub(super) const GITHUB: &str = include_str!("../../templates/ci/github-grader.yml");
pub(super) const GITLAB: &str = include_str!("../../templates/ci/gitlab-grader.yml");

/// The settings file of an autograder.
pub(super) const SETTINGS: &str = include_str!("../../templates/ci/grader.toml");

/// The template `text`, with the beginning of its jobs.
pub(super) fn with_grader(text: &str, setup: &str) -> String {
    text.replace("{{ setup }}\n", setup)
}

/// The sources of the grader, for the workflows of GitHub and GitLab.
pub(super) fn sources() -> File {
    File::new(SOURCES, ARCHIVE)
}

/// The files that `service` needs besides those of `draft`.
pub(crate) fn files(service: Ci, draft: &Draft<'_>) -> Vec<File> {
    match service {
        Ci::GitHub => {
            let workflow = include_str!("../../templates/ci/github.yml");
            let workflow = draft.render(&with_grader(workflow, GITHUB));
            vec![File::new(".github/workflows/grade.yml", workflow), sources()]
        }
        Ci::GitLab => {
            let pipeline = include_str!("../../templates/ci/gitlab.yml");
            let pipeline = draft.render(&with_grader(pipeline, GITLAB));
            vec![File::new(".gitlab-ci.yml", pipeline), sources()]
        }
        Ci::Gradescope => vec![File::new("autograder.zip", gradescope::for_drafts(draft))],
        Ci::Classroom50 => {
            let script = include_str!("../../templates/ci/autograder.py");
            vec![
                File::new("classroom50/autograder.py", draft.render(script)),
                File::new("classroom50/grader.toml", draft.render(SETTINGS)),
                File::new("classroom50/toolkit.tar.gz", ARCHIVE),
            ]
        }
    }
}
