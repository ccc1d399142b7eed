//! A submission to begin with: it compiles, every function of it says what it must do, and every
//! test of it is "not implemented".
//!
//! The files are in `templates`, as they will be, but for names.
//!
//! | module | what |
//! | --- | --- |
//! | [`name`] | the name of the package, and which are allowed |
//! | [`draft`] | all files of a package, from the templates |
//! | [`project`] | a package or a Go course's folder, as other machines see it |
//! | [`installer`] | the script with which those machines get the grader and the language |
//! | [`devcontainer`] | a Linux for students on other systems |
//! | [`ci`] | files for a course's machines |
//! | [`bundle`] | the archive from which those machines get the grader |
//! | [`renewal`] | how those files are written into a folder that has work in it |
//! | [`earlier`] | which of them an earlier version wrote |
//! | [`course`] | a new lab, and copies of a course's own labs and tests |
//! | [`hidden`] | which of those students do not get |
//! | [`gradescope`] | the archive for Gradescope |
//! | [`cluster`] | files for several machines that share the work of one command |
//! | [`template`] | how a template is filled in |
//! | [`link`] | the link to the toolkit's crates |
//! | [`lock`] | the versions of the crates that the package needs |
//! | [`folder`] | a folder that is there as a whole, or not at all |

mod bundle;
pub mod ci;
pub mod cluster;
pub mod course;
pub(crate) mod devcontainer;
pub mod draft;
mod earlier;
pub mod folder;
pub mod gradescope;
pub mod hidden;
pub mod installer;
pub mod link;
pub mod lock;
pub mod name;
pub mod project;
pub mod renewal;
pub(crate) mod template;
