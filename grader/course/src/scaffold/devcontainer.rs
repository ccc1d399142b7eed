//! Generates the dev container, in which students on macOS and Windows work.

use minijinja::context;

use super::draft::File;
use super::installer::Installer;
use super::project::ProjectKind;
use super::template::render;
use crate::lab::Labs;

/// The section about the dev container that is added to a package's README.
pub(super) const README_SECTION: &str = include_str!("../../../templates/devcontainer/README.md");

/// Text that is appended to the dev container's README for a Go course, because the course's own
/// README does not mention `grader`.
const GUIDE_FOR_GO: &str =
    "\nThe guide for students is `/opt/toolkit/docs/go.md` in the container.\n";

/// Path of the toolkit archive from which the dev container is built.
pub(super) const ARCHIVE_PATH: &str = ".devcontainer/toolkit.tar.gz";

/// Returns the files of the dev container. The image is built from these files alone, so no image
/// has to be published.
pub(super) fn files(installer: &Installer<'_>) -> Vec<File> {
    let settings = include_str!("../../../templates/devcontainer/devcontainer.json");
    let image = include_str!("../../../templates/devcontainer/Dockerfile");
    // Name the container after the lab, because the folder name differs between clones.
    let name = installer.project.labs().map_or("lab", Labs::name);
    let values = context! { name, ..installer.template_values() };
    let text = |template| render(template, values.clone());
    let mut files = vec![
        File::new(".devcontainer/devcontainer.json", text(settings)),
        File::new(".devcontainer/Dockerfile", text(image)),
        installer.script(".devcontainer/install.sh", context! { archive => "toolkit.tar.gz" }),
        installer.archive(ARCHIVE_PATH),
        super::ci::export_ignore(ARCHIVE_PATH),
    ];
    if installer.project.kind == ProjectKind::GoCourse {
        files.push(File::new(".devcontainer/README.md", text(README_SECTION) + GUIDE_FOR_GO));
    }
    files
}
