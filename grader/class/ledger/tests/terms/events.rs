//! Events in which the instructor or a platform changes what the earlier downloads showed.

use super::story::{Platform, Team, Term, Upload, Version};

/// The hour of the last invocation. The events in this module take effect then.
pub(super) const END: i64 = 20 * 24;

/// An event for a team that has two uploads. One of them is meant to count, and one is a decoy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Twist {
    /// The decoy is the later upload, and the earlier upload is made active again.
    Reactivation,
    /// The decoy is the later upload. The instructor chooses the earlier upload.
    UseEarlier,
    /// The decoy is the later upload, and the instructor ignores it.
    IgnoreLater,
    /// The decoy is the earlier upload. The instructor chooses it, and withdraws that ruling.
    WithdrawnUse,
    /// The decoy is the earlier upload. The instructor ignores the later upload, and withdraws that
    /// ruling.
    WithdrawnIgnore,
}

impl Twist {
    pub(super) const ALL: [Self; 5] = [
        Self::Reactivation,
        Self::UseEarlier,
        Self::IgnoreLater,
        Self::WithdrawnUse,
        Self::WithdrawnIgnore,
    ];

    pub(super) fn is_withdrawn(self) -> bool {
        matches!(self, Self::WithdrawnUse | Self::WithdrawnIgnore)
    }

    /// Returns the option of the ruling. `--use` is about the earlier upload, and `--ignore` is
    /// about the later upload.
    pub(super) fn option(self) -> Option<&'static str> {
        match self {
            Self::Reactivation => None,
            Self::UseEarlier | Self::WithdrawnUse => Some("--use"),
            Self::IgnoreLater | Self::WithdrawnIgnore => Some("--ignore"),
        }
    }
}

/// Before the last invocation, the instructor grades another assignment's download by mistake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WrongDownload {
    Unnoticed,
    /// The last invocation has a ruling that ignores the download.
    Ignored,
}

/// The last student list moves the second member of the team `from` into the team `to`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Move {
    pub(super) from: usize,
    pub(super) to: usize,
}

/// The download that one invocation reads.
#[derive(Clone, Copy, Debug)]
pub(super) struct Download {
    pub(super) hour: i64,
    pub(super) is_wrong: bool,
}

impl Term {
    /// Returns the number of the group in which the student list has a `member` of `team`.
    pub(super) fn group_at(&self, team: usize, member: usize, hour: i64) -> usize {
        match self.team_change {
            Some(Move { from, to }) if hour == END && team == from && member == 1 => to,
            _ => team,
        }
    }

    /// Returns the uploads that the student list knows for a `member` of `team` at `hour`.
    pub(super) fn listed_uploads(&self, team: usize, member: usize, hour: i64) -> Vec<Upload> {
        let group = self.group_at(team, member, hour);
        // Moodle shows a new member the upload of the new group, instead of the member's own.
        if group != team && self.platform == Platform::Moodle {
            return self.teams[group].latest_upload(hour);
        }
        self.teams[team].uploads_at(member, hour, self.platform)
    }

    /// Returns the uploads that `download` contains for a `member` of `team`.
    pub(super) fn uploads_in(&self, download: Download, team: usize, member: usize) -> Vec<Upload> {
        if !download.is_wrong {
            return self.listed_uploads(team, member, download.hour);
        }
        let version = Version { number: 1000 + team, passes: team % 2 + 1 };
        // The other assignment is a later one, so the platform's numbers are higher.
        Vec::from_iter((member == 0).then_some(Upload { member, hour: END - 9, version }))
    }
}

impl Team {
    fn latest_upload(&self, hour: i64) -> Vec<Upload> {
        Vec::from_iter(self.uploads.iter().rfind(|upload| upload.hour <= hour).copied())
    }
}
