//! Resolves the settings with which tests run: clock, scheduler policy, isolation, log level and
//! limits.

use protocol::{Clock, Isolation, Policy};

use crate::cli::WorldArgs;
use crate::plan::isolation;
use crate::plan::limits::LimitRules;
use crate::settings::Settings;

/// The settings with which tests run: clock, scheduler policy, isolation, log level and limits.
#[derive(Clone, Debug)]
pub struct RunEnvironment {
    /// The clock on which tests run, either simulated or real.
    pub clock: Clock,
    /// Policy that decides which thread runs next under the simulated clock.
    pub policy: Policy,
    /// Whether each server runs in a separate process.
    pub isolation: Isolation,
    /// The isolation mode that the user requested, before `auto` is resolved.
    requested_isolation: Isolation,
    /// Whether the user is testing their own code, and the result is not used as a grade.
    pub is_trusted: bool,
    /// Verbosity of the logs.
    pub vlevel: u8,
    /// Limits for each run.
    pub limits: LimitRules,
}

impl RunEnvironment {
    /// Resolves each setting. A flag or environment variable overrides the settings file, which
    /// overrides the default.
    pub fn new(args: &WorldArgs, settings: &Settings) -> Self {
        let requested_isolation =
            args.isolation.isolation.or(settings.isolation).unwrap_or_default();
        let mut limits = LimitRules::new(args.limits.0, settings);
        limits.denies_warnings = args.deny_warnings.unwrap_or(limits.denies_warnings);
        Self {
            isolation: isolation::resolve(requested_isolation, false),
            requested_isolation,
            is_trusted: false,
            clock: args.clock.or(settings.clock).unwrap_or(Clock::Sim),
            policy: args.policy.or(settings.policy).unwrap_or_default(),
            vlevel: args.vlevel.or(settings.vlevel).unwrap_or(0),
            limits,
        }
    }

    /// Returns a copy of these settings that uses `clock`.
    pub fn with_clock(&self, clock: Clock) -> Self {
        Self { clock, ..self.clone() }
    }

    /// Returns whether even the user's own code must run with full isolation, as it does for a
    /// grade. This is the case if the user requests it, and by default in CI.
    pub fn is_strict(&self) -> bool {
        isolation::resolve(self.requested_isolation, true) == Isolation::Full
    }

    /// Records that the user is testing their own code and that the result is not a grade. This can
    /// relax the isolation.
    pub fn mark_trusted(&mut self) {
        self.isolation = isolation::resolve(self.requested_isolation, true);
        self.is_trusted = true;
    }
}
