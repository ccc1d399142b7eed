//! Generates starters, and the files that install the grader on other machines. A generated starter
//! compiles, documents what each function must do, and reports "not implemented" for every test.
//!
//! The files in `templates` are copied almost unchanged. Only values such as names are filled in.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`name`] | chooses and validates the package name |
//! | [`draft`] | renders all files of a package from the templates |
//! | [`project`] | describes the package or Go course folder that files are generated for |
//! | [`installer`] | generates the script that installs the grader and the language's tools |
//! | [`devcontainer`] | generates a Linux container for students on other systems |
//! | [`ci`] | generates CI workflows and autograders |
//! | [`bundle`] | builds the archive from which other machines install the grader |
//! | [`update`] | writes the generated files into a folder that already contains work |
//! | [`course`] | generates a new lab, and copies a course's own labs and tests |
//! | [`hidden`] | determines which of the course's tests students must not get |
//! | [`ignore`] | keeps autograders out of git |
//! | [`gradescope`] | builds the autograder archive for Gradescope |
//! | [`cluster`] | generates the files that split one command across several machines |
//! | [`template`] | renders a template |
//! | [`link`] | links a package to the toolkit's crates |
//! | [`lock`] | pins the versions of the package's dependencies |
//! | [`folder`] | creates a folder completely or not at all |

mod bundle;
pub mod ci;
pub mod cluster;
pub mod course;
pub(crate) mod devcontainer;
pub mod draft;
pub mod folder;
pub mod gradescope;
pub mod hidden;
pub mod ignore;
pub mod installer;
pub mod link;
pub mod lock;
pub mod name;
pub mod project;
pub(crate) mod template;
pub mod update;
