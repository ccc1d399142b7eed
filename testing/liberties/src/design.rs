//! Selects the liberties (safe deviations from standard Raft) and the bug of a server, either from
//! the submission's name or at random.

use std::sync::OnceLock;

use rand::RngExt;

use crate::bug::Bug;
use crate::liberty::Liberty;

/// The liberties and the bug of all servers in this process. If unset, each server picks its
/// liberties at random.
static FIXED_DESIGN: OnceLock<Design> = OnceLock::new();

/// The liberties (safe deviations from standard Raft) and the optional bug of one server, from its
/// start to its crash.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Design {
    /// Bit set of the enabled `Liberty` variants.
    liberties: u64,
    bug: Option<Bug>,
}

impl Design {
    /// Sets the liberties and the bug of all servers in this process. `names` contains variant
    /// names of `Liberty` and `Bug`, joined by `+`.
    pub(crate) fn set_fixed(names: &str) {
        let mut design = Self::default();
        for name in names.split('+') {
            let liberty = if let Ok(bug) = name.parse::<Bug>() {
                design.bug = Some(bug);
                bug.required_liberty()
            } else {
                Some(name.parse().unwrap_or_else(|_| panic!("`{name}` is no liberty and no bug")))
            };
            design.liberties |= liberty.map_or(0, |liberty| 1 << liberty as u32);
        }
        FIXED_DESIGN.get_or_init(|| design);
    }

    /// Returns the fixed design if one is set. Otherwise enables a random half or quarter of the
    /// liberties, and no bug.
    pub(crate) fn for_new_incarnation() -> Self {
        FIXED_DESIGN.get().copied().unwrap_or_else(|| {
            let mut rng = labrt::rand::rng();
            let mask = if rng.random() { rng.random() } else { u64::MAX };
            Self { liberties: rng.random::<u64>() & mask, bug: None }
        })
    }

    /// Returns whether `liberty` is enabled for this server.
    pub(crate) fn has_liberty(self, liberty: Liberty) -> bool {
        self.liberties & (1 << liberty as u32) != 0
    }

    /// Decides at random whether the server uses `liberty` this time. Returns `true` with
    /// probability 1/`one_in` if the liberty is enabled, and otherwise `false`.
    pub(crate) fn should_take(self, liberty: Liberty, one_in: u32) -> bool {
        let is_taken = self.has_liberty(liberty) && labrt::rand::rng().random_ratio(1, one_in);
        if is_taken {
            tracing::debug!("takes a liberty: {liberty:?}");
        }
        is_taken
    }

    pub(crate) fn has_bug(self, bug: Bug) -> bool {
        self.bug == Some(bug)
    }
}
