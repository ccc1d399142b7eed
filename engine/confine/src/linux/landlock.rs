//! Files, TCP, and signals and abstract sockets to the outside, by landlock.

use ::landlock::{
    ABI, Access, AccessFs, AccessNet, LandlockStatus, RestrictionStatus, Ruleset, RulesetAttr,
    RulesetCreated, RulesetCreatedAttr, RulesetError, RulesetStatus, Scope, path_beneath_rules,
};

use crate::rules::TEMP;
use crate::{Error, Rules};

/// The newest interface whose meaning for us is known. Of an older kernel's the crate takes what
/// there is.
const ABI_WANTED: ABI = ABI::V9;

/// Returns a ruleset that is ready to be enforced. It holds `rules`, and lets the program read the
/// files `entry` of its own entry in `/proc`. Paths are looked up now, with the rights that we
/// still have.
pub(super) fn prepare(rules: &Rules, entry: &[&str]) -> Result<RulesetCreated, Error> {
    try_prepare(rules, entry).map_err(|error| Error::Landlock(error.into()))
}

fn try_prepare(rules: &Rules, entry: &[&str]) -> Result<RulesetCreated, RulesetError> {
    let read = AccessFs::ReadFile | AccessFs::ReadDir;
    let write = AccessFs::from_all(ABI_WANTED) & !AccessFs::Execute;
    let mut ruleset = Ruleset::default().handle_access(AccessFs::from_all(ABI_WANTED))?;
    if !rules.network {
        ruleset = ruleset.handle_access(AccessNet::from_all(ABI_WANTED))?;
    }
    // It is mounted there by now.
    let temp = rules.temp.as_ref().map(|_| TEMP);
    ruleset
        .scope(Scope::from_all(ABI_WANTED))?
        .create()?
        .add_rules(path_beneath_rules(entry, read))?
        .add_rules(path_beneath_rules(&rules.read, read))?
        .add_rules(path_beneath_rules(&rules.execute, read | AccessFs::Execute))?
        .add_rules(path_beneath_rules(&rules.write, write))?
        .add_rules(path_beneath_rules(temp, write | AccessFs::Execute))
}

/// Enforces them on this thread, and so on all that it becomes or starts; the version of the
/// kernel's interface.
pub(super) fn enforce(rules: RulesetCreated) -> Result<u32, Error> {
    let status = rules.restrict_self().map_err(|error| Error::Landlock(error.into()))?;
    match status {
        RestrictionStatus { ruleset: RulesetStatus::NotEnforced, landlock, .. } => {
            Err(Error::NoLandlock(match landlock {
                LandlockStatus::NotEnabled => "landlock is not enabled in this kernel",
                _ => "this kernel has no landlock",
            }))
        }
        RestrictionStatus {
            landlock: LandlockStatus::Available { effective_abi, kernel_abi },
            ..
        } => Ok(kernel_abi.map_or(effective_abi as u32, i32::cast_unsigned)),
        _ => Err(Error::NoLandlock("landlock does not say what it enforces")),
    }
}
