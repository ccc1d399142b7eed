//! The dev container, in which students on macOS and Windows work.

use minijinja::context;

use super::draft::File;
use super::installer::Installer;
use super::project::Kind;
use super::template::render;
use crate::lab::Labs;

/// The section of a package's README.
pub(super) const README: &str = include_str!("../../../templates/devcontainer/README.md");

/// The end of that section for a course in Go, whose own README does not know `grader`.
const GUIDE_FOR_GO: &str =
    "\nThe guide for students is `/opt/toolkit/docs/student-go.md` in the container.\n";

/// The path of the dev container's archive of the toolkit.
pub(super) const ARCHIVE: &str = ".devcontainer/toolkit.tar.gz";

/// The dev container's files. The image is made from them alone, so nothing has to be published.
pub(super) fn files(installer: &Installer<'_>) -> Vec<File> {
    let settings = include_str!("../../../templates/devcontainer/devcontainer.json");
    let image = include_str!("../../../templates/devcontainer/Dockerfile");
    // Not the folder's name, which differs from clone to clone.
    let name = installer.project.labs().map_or("lab", Labs::name);
    let values = context! { name, ..installer.values() };
    let text = |template| render(template, values.clone());
    let mut files = vec![
        File::new(".devcontainer/devcontainer.json", text(settings)),
        File::new(".devcontainer/Dockerfile", text(image)),
        installer.script(".devcontainer/install.sh", context! { archive => "toolkit.tar.gz" }),
        installer.archive(ARCHIVE),
    ];
    if installer.project.kind == Kind::GoCourse {
        files.push(File::new(".devcontainer/README.md", text(README) + GUIDE_FOR_GO));
    }
    files
}
