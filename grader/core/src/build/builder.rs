//! Defines `RustBuilder`, the context in which Rust packages and servers in other languages are
//! built. The modules that implement these builds add their own methods to it.

use std::path::Path;

use confine::Sandbox;

use super::artifacts::Artifacts;
use crate::plan::BaseConfig;
use crate::plan::scoring::TestPatterns;
use crate::plan::toolkit::Toolkit;
use crate::settings::BuildSettings;
use crate::signals::Interrupt;
use crate::terminal::Activity;

/// Builds Rust submissions. It holds the toolkit, the sandbox and the settings that a build needs.
pub struct RustBuilder<'a> {
    /// The toolkit whose crates the submissions are built with.
    pub toolkit: &'a Toolkit,
    /// The judge, and the libraries to link to.
    pub artifacts: &'a Artifacts<'a>,
    /// The sandbox that the compiler runs in.
    pub sandbox: &'a Sandbox,
    /// The course's build settings, which specify what a submission may use.
    pub settings: &'a BuildSettings,
    /// Cancels the build when the grader receives a signal.
    pub interrupt: &'a Interrupt,
    /// Whether to display the progress of the build.
    pub show_progress: bool,
    /// Whether to compile for a debugger, with full debug information and without optimization.
    pub for_debugger: bool,
    /// Path of the Go toolchain from the settings, if they specify one.
    pub go_toolchain: Option<&'a Path>,
    /// Patterns that match the hidden tests. A submission must not see these tests outside of their
    /// own runs.
    pub hidden_tests: &'a TestPatterns,
}

impl<'a> RustBuilder<'a> {
    /// Creates a builder that displays no progress, for building several submissions concurrently.
    pub fn quiet(artifacts: &'a Artifacts<'a>, base: &'a BaseConfig) -> Self {
        let Artifacts { toolkit, settings, interrupt, .. } = *artifacts;
        let sandbox = &base.sandbox;
        let for_debugger = base.for_debugger;
        let go_toolchain = base.settings.go.toolchain.as_deref();
        Self {
            toolkit,
            artifacts,
            sandbox,
            settings,
            interrupt,
            show_progress: false,
            for_debugger,
            go_toolchain,
            hidden_tests: &base.hidden_tests,
        }
    }

    /// Starts a progress indicator with `description`, which is invisible unless this builder
    /// displays its progress.
    pub(super) fn activity(&self, description: String) -> Activity {
        if self.show_progress { Activity::new(description) } else { Activity::unseen() }
    }
}
