//! Uses landlock to restrict file access, TCP, signals and abstract sockets. Landlock still allows
//! signals and abstract sockets between processes in the same sandbox.

use ::landlock::{
    ABI, Access, AccessFs, AccessNet, LandlockStatus, RestrictionStatus, Ruleset, RulesetAttr,
    RulesetCreated, RulesetCreatedAttr, RulesetError, RulesetStatus, Scope, path_beneath_rules,
};

use crate::rules::TEMP;
use crate::{Error, Rules};

/// The newest landlock ABI version that this code was written for. On an older kernel, the
/// `landlock` crate uses the features that are available.
const TARGET_ABI: ABI = ABI::V9;

/// Builds a landlock ruleset from `rules`, without enforcing it. The ruleset also allows reading
/// `proc_paths`. The paths are opened during this call, with the privileges that the process still
/// has.
pub(super) fn prepare(rules: &Rules, proc_paths: &[&str]) -> Result<RulesetCreated, Error> {
    try_prepare(rules, proc_paths).map_err(|error| Error::Landlock(error.into()))
}

fn try_prepare(rules: &Rules, proc_paths: &[&str]) -> Result<RulesetCreated, RulesetError> {
    let read = AccessFs::ReadFile | AccessFs::ReadDir;
    let write = AccessFs::from_all(TARGET_ABI) & !AccessFs::Execute;
    let mut ruleset = Ruleset::default().handle_access(AccessFs::from_all(TARGET_ABI))?;
    if !rules.network {
        ruleset = ruleset.handle_access(AccessNet::from_all(TARGET_ABI))?;
    }
    // Use the path `/tmp`, because the private temporary folder is already mounted there.
    let temp = rules.temp.as_ref().map(|_| TEMP);
    ruleset
        .scope(Scope::from_all(TARGET_ABI))?
        .create()?
        .add_rules(path_beneath_rules(proc_paths, read))?
        .add_rules(path_beneath_rules(&rules.read, read))?
        .add_rules(path_beneath_rules(&rules.execute, read | AccessFs::Execute))?
        .add_rules(path_beneath_rules(&rules.write, write))?
        .add_rules(path_beneath_rules(temp, write | AccessFs::Execute))
}

/// Enforces the landlock ruleset on this thread and on every program that it executes or starts.
/// Returns the kernel's landlock ABI version.
pub(super) fn enforce(ruleset: RulesetCreated) -> Result<u32, Error> {
    let status = ruleset.restrict_self().map_err(|error| Error::Landlock(error.into()))?;
    match status {
        RestrictionStatus { ruleset: RulesetStatus::NotEnforced, landlock, .. } => {
            Err(Error::NoLandlock(match landlock {
                LandlockStatus::NotEnabled => "landlock is not enabled in this kernel",
                _ => "this kernel does not support landlock",
            }))
        }
        RestrictionStatus {
            landlock: LandlockStatus::Available { effective_abi, kernel_abi },
            ..
        } => Ok(kernel_abi.map_or(effective_abi as u32, i32::cast_unsigned)),
        _ => Err(Error::NoLandlock("landlock did not report which restrictions it enforces")),
    }
}
