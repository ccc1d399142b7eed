//! The liberties and the bug that a submission's name asks for.

use std::sync::OnceLock;

use rand::RngExt;

use crate::bug::Bug;
use crate::liberty::Liberty;

/// The design of all servers in this process, if they do not draw their own.
static CHOSEN: OnceLock<Design> = OnceLock::new();

/// The liberties and the bug of one life of a server.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Design {
    /// A bit for each liberty.
    liberties: u64,
    bug: Option<Bug>,
}

impl Design {
    /// Gives all servers the liberties and the bug in `names`, which are joined by `+`.
    pub(crate) fn choose(names: &str) {
        let mut design = Self::default();
        for name in names.split('+') {
            let liberty = if let Ok(bug) = name.parse::<Bug>() {
                design.bug = Some(bug);
                bug.needs()
            } else {
                Some(name.parse().unwrap_or_else(|_| panic!("`{name}` is no liberty and no bug")))
            };
            design.liberties |= liberty.map_or(0, |liberty| 1 << liberty as u32);
        }
        CHOSEN.get_or_init(|| design);
    }

    /// Returns the chosen design, or else draws a half or a quarter of the liberties.
    pub(crate) fn for_new_life() -> Self {
        CHOSEN.get().copied().unwrap_or_else(|| {
            let mut rng = labrt::rand::rng();
            let fewer = if rng.random() { rng.random() } else { u64::MAX };
            Self { liberties: rng.random::<u64>() & fewer, bug: None }
        })
    }

    /// Whether the server always takes `liberty`.
    pub(crate) fn has(self, liberty: Liberty) -> bool {
        self.liberties & (1 << liberty as u32) != 0
    }

    /// Whether it takes `liberty` now, which it does at one of so many `occasions`.
    pub(crate) fn takes(self, liberty: Liberty, occasions: u32) -> bool {
        let takes = self.has(liberty) && labrt::rand::rng().random_ratio(1, occasions);
        if takes {
            tracing::debug!("takes a liberty: {liberty:?}");
        }
        takes
    }

    pub(crate) fn has_bug(self, bug: Bug) -> bool {
        self.bug == Some(bug)
    }
}
