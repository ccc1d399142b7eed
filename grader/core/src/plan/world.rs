//! The world in which tests run.

use protocol::{Clock, Isolation, Policy};

use crate::cli::WorldArgs;
use crate::plan::isolation;
use crate::plan::limits::LimitRules;
use crate::settings::Settings;

/// The world in which tests run.
#[derive(Clone, Debug)]
pub struct World {
    /// Simulated or wall time.
    pub clock: Clock,
    /// Policy that decides which thread runs next under the simulated clock.
    pub policy: Policy,
    /// Whether servers have processes of their own.
    pub isolation: Isolation,
    /// The isolation that was asked for.
    asked: Isolation,
    /// Whether the code is the caller's own, and the result is no grade.
    pub is_trusted: bool,
    /// Verbosity of the logs.
    pub vlevel: u8,
    /// Limits for each run.
    pub limits: LimitRules,
}

impl World {
    /// Resolves the flags: flag or environment, else settings file, else default.
    pub fn new(args: &WorldArgs, settings: &Settings) -> Self {
        let asked = args.isolation.isolation.or(settings.isolation).unwrap_or_default();
        Self {
            isolation: isolation::resolve(asked, false),
            asked,
            is_trusted: false,
            clock: args.clock.or(settings.clock).unwrap_or(Clock::Sim),
            policy: args.policy.or(settings.policy).unwrap_or_default(),
            vlevel: args.vlevel.or(settings.vlevel).unwrap_or(0),
            limits: LimitRules::new(args.limits(), settings),
        }
    }

    /// This world on another clock.
    pub fn on(&self, clock: Clock) -> Self {
        Self { clock, ..self.clone() }
    }

    /// Whether even the caller's own code is to run as for a grade: on request, or in CI.
    pub fn is_strict(&self) -> bool {
        isolation::resolve(self.asked, true) == Isolation::Full
    }

    /// Says that the code is the caller's own, and that the result is no grade.
    pub fn trust(&mut self) {
        self.isolation = isolation::resolve(self.asked, true);
        self.is_trusted = true;
    }
}
