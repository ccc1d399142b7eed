//! The dev container of a new package, in which students on macOS and Windows work.

use super::bundle;
use super::draft::{Draft, File};

/// The section of the package's README.
pub(super) const README: &str = include_str!("../../templates/devcontainer/README.md");

/// Its files. The image builds the grader from the toolkit among them, so nothing is published.
pub(crate) fn files(draft: &Draft<'_>) -> [File; 3] {
    let settings = include_str!("../../templates/devcontainer/devcontainer.json");
    let image = include_str!("../../templates/devcontainer/Dockerfile");
    [
        File::new(".devcontainer/devcontainer.json", draft.render(settings)),
        File::new(".devcontainer/Dockerfile", draft.render(image)),
        bundle::sources(".devcontainer/toolkit.tar.gz"),
    ]
}
