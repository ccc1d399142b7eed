//! What happens in a term. Times are hours from the deadline.

use std::collections::BTreeMap;

use jiff::Timestamp;
use reports::class::Question;
use testkit::class::Dice;

use super::Counts;
use super::events::{END, Move, Twist, WrongDownload};

/// The tests of the lab, each of which is worth a point.
pub(super) const TESTS: usize = 2;
/// Days after which nothing is accepted.
pub(super) const LAST_DAY: u64 = 4;
/// An hour that is too late, whatever extension and grace days a student has.
const TOO_LATE: i64 = 12 * 24 + 6;
pub(super) const STAFF: &str = "ta@example.edu";
pub(super) const BRANCH: &str = "lab3";
/// The committer of every change that is made on GitHub's website.
const GITHUB: (&str, &str) = ("GitHub", "noreply@github.com");

pub(super) fn time(hour: i64) -> Timestamp {
    // 2026-03-01 23:59 UTC.
    Timestamp::constant(1_772_409_540 + hour * 3600, 0)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Platform {
    /// The last upload, with a number and a late mark. The instructor may state its time.
    Canvas,
    /// The last upload, with its time in the list.
    Moodle,
    /// Every attempt, with its time.
    Attempts,
    Git,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Settings {
    pub(super) penalty: u64,
    pub(super) grace_days: u64,
    pub(super) counts: Option<Counts>,
    pub(super) names_branch: bool,
    pub(super) names_staff: bool,
}

/// One state of the sources. The starter has the number 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Version {
    pub(super) number: usize,
    pub(super) passes: usize,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Upload {
    pub(super) member: usize,
    pub(super) hour: i64,
    pub(super) version: Version,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Commit {
    pub(super) version: Version,
    pub(super) parents: Vec<usize>,
    /// The committer's date and the author's, which may be wrong.
    pub(super) date: i64,
    pub(super) authored: i64,
    pub(super) is_by_staff: bool,
    /// Whether the message identifies the commit as a squash.
    pub(super) is_squash: bool,
    /// The committer's name and address, if the committer is not the author.
    pub(super) committer: Option<(&'static str, &'static str)>,
    /// The content of a file that is no source.
    pub(super) notes: usize,
}

/// A branch is moved to a commit, or deleted.
#[derive(Clone, Debug)]
pub(super) struct Push {
    hour: i64,
    branch: &'static str,
    commit: Option<usize>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Team {
    /// The days of each member's extension.
    pub(super) extensions: Vec<u64>,
    pub(super) uploads: Vec<Upload>,
    pub(super) commits: Vec<Commit>,
    pushes: Vec<Push>,
    /// Whether the instructor states the time of each late upload on Canvas, or the list has
    /// Moodle's own remarks.
    pub(super) has_stated_times: bool,
    /// Whether the last download lacks it.
    has_vanished: bool,
    /// The hour of the call after which the instructor repairs the work, and the repair.
    pub(super) repair: Option<(i64, Version)>,
    pub(super) twist: Option<Twist>,
    /// The tests that the work passes which is meant to count, and the days that it was late.
    meant: (usize, u64),
    /// Whether a download can leave open what happened.
    is_in_doubt: bool,
}

#[derive(Debug)]
pub(super) struct Truth {
    pub(super) points: f64,
    pub(super) grace_days: u64,
    pub(super) is_in_doubt: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Term {
    pub(super) platform: Platform,
    pub(super) teams: Vec<Team>,
    /// The hour and the settings of each call. The settings of the last one count.
    pub(super) calls: Vec<(i64, Settings)>,
    pub(super) wrong_download: Option<WrongDownload>,
    pub(super) team_change: Option<Move>,
}

impl Truth {
    /// A grade is the true one or is held, and it is held only if its story leaves room for doubt.
    pub(super) fn check(&self, points: f64, grace_days: u64, questions: &[Question], term: &Term) {
        let is_true = (points - self.points).abs() < 0.01 && grace_days == self.grace_days;
        let is_held = !questions.is_empty();
        assert!(is_true || is_held, "{points} with {grace_days}, not {self:?}\n{term:?}");
        let is_needless = !self.is_in_doubt && !questions.iter().all(is_about_settings);
        assert!(!is_needless, "a needless question: {questions:?}\n{self:?}\n{term:?}");
    }
}

/// Whether most of the class gets 0, or has new work. The other answer to that is to correct the
/// settings or the download.
pub(super) fn is_about_settings(question: &Question) -> bool {
    question.answers.iter().any(|answer| {
        answer.meaning == "yes, give 0 points to all of these students"
            || answer.meaning.ends_with("new versions of the same assignment")
    })
}

impl Team {
    /// The uploads of `member` that a download at `hour` has.
    pub(super) fn uploads_at(&self, member: usize, hour: i64, platform: Platform) -> Vec<Upload> {
        let is_there = |upload: &&Upload| {
            upload.member == member && upload.hour <= hour && self.is_there(hour)
        };
        let mut all: Vec<Upload> = self.uploads.iter().filter(is_there).copied().collect();
        if self.twist == Some(Twist::Reactivation) && hour == END {
            all.truncate(1);
        }
        all.drain(..if platform == Platform::Attempts { 0 } else { all.len().saturating_sub(1) });
        all
    }

    /// The last commit of each branch that a clone at `hour` has.
    pub(super) fn branches_at(&self, hour: i64) -> BTreeMap<&'static str, usize> {
        let pushes = self.pushes.iter().filter(|push| push.hour <= hour && self.is_there(hour));
        let last: BTreeMap<_, _> = pushes.map(|push| (push.branch, push.commit)).collect();
        last.into_iter().filter_map(|(branch, commit)| Some((branch, commit?))).collect()
    }

    fn is_there(&self, hour: i64) -> bool {
        !self.has_vanished || hour < END
    }

    /// Adds a commit with `version` at `hour` to `branch`, which begins at `main`.
    fn commit(&mut self, branch: &'static str, hour: i64, version: Version) -> &mut Commit {
        let tips = self.branches_at(END - 1);
        let parents = Vec::from_iter(tips.get(branch).or(tips.get("main")).copied());
        let notes = parents.first().map_or(0, |parent| self.commits[*parent].notes);
        self.pushes.push(Push { hour, branch, commit: Some(self.commits.len()) });
        self.commits.push(Commit {
            version,
            parents,
            date: hour,
            authored: hour,
            notes,
            ..Commit::default()
        });
        self.commits.last_mut().expect("just added")
    }
}

impl Term {
    pub(super) fn draw(seed: u64) -> Self {
        let mut teller = Storyteller { dice: Dice::new(seed), versions: 0 };
        let platform = teller.dice.one_of(&[
            Platform::Canvas,
            Platform::Moodle,
            Platform::Attempts,
            Platform::Git,
            Platform::Git,
        ]);
        let settings = teller.settings();
        let mut calls = BTreeMap::from([(END, settings)]);
        // The first team is plain, since a class in which nobody has work is refused.
        let teams = (0..3).map(|at| teller.team(platform, settings, at == 0, &mut calls)).collect();
        for _ in 0..teller.dice.below(3) {
            let hour = (teller.dice.below(7 * 24) as u64).cast_signed() - 24;
            let other = teller.settings();
            calls.entry(hour).or_insert(other);
        }
        let mut term =
            Self { platform, teams, calls: Vec::new(), wrong_download: None, team_change: None };
        if platform != Platform::Git {
            term.draw_slip(&mut teller.dice);
        }
        if term.wrong_download.is_some() || term.team_change.is_some() {
            calls.insert(END - 1, settings);
        }
        Self { calls: calls.into_iter().collect(), ..term }
    }

    /// Draws a wrong download or a change of teams, or neither.
    fn draw_slip(&mut self, dice: &mut Dice) {
        let is_plain =
            |team: &Team| team.twist.is_none() && !team.has_vanished && !team.uploads.is_empty();
        let pair = self.teams.iter().position(|team| is_plain(team) && team.extensions.len() == 2);
        let other =
            (0..self.teams.len()).rfind(|to| Some(*to) != pair && is_plain(&self.teams[*to]));
        match (dice.below(6), pair.zip(other)) {
            (0, _) => self.wrong_download = Some(WrongDownload::Unnoticed),
            (1, _) => self.wrong_download = Some(WrongDownload::Ignored),
            (2 | 3, Some((from, to)))
                if self.teams[from].has_stated_times == self.teams[to].has_stated_times =>
            {
                self.team_change = Some(Move { from, to });
            }
            _ => {}
        }
    }

    /// Returns whether the slip of this term may cause a question about the team `number`.
    fn is_affected_by_slip(&self, number: usize) -> bool {
        self.wrong_download == Some(WrongDownload::Unnoticed)
            || self.team_change.is_some_and(|Move { from, to }| {
                // On Moodle, the download itself shows that the new member brings no work along.
                number == from || (number == to && self.platform != Platform::Moodle)
            })
    }

    /// The true grade of each student, team by team.
    pub(super) fn truths(&self) -> Vec<Truth> {
        let settings = self.calls[self.calls.len() - 1].1;
        let is_divided = |team: &Team| team.extensions.len() > 1 && team.uploads.len() > 1;
        let truth = |number: usize, extension: u64| {
            let team = &self.teams[number];
            let (passes, days_late) = team.meant;
            let days = days_late.saturating_sub(extension);
            let grace_days = if passes > 0 { days.min(settings.grace_days) } else { 0 };
            let points =
                passes as f64 * (1.0 - (settings.penalty * (days - grace_days)) as f64 / 100.0);
            // Partners who both hand in may be a tutorial.
            Truth {
                points,
                grace_days,
                is_in_doubt: team.is_in_doubt
                    || self.is_affected_by_slip(number)
                    || (team.extensions.len() > 1 && self.teams.iter().any(is_divided)),
            }
        };
        let mut truths = Vec::new();
        for (number, team) in self.teams.iter().enumerate() {
            truths.extend(team.extensions.iter().map(|days| truth(number, *days)));
        }
        truths
    }
}

/// Draws the stories of a term, and numbers the versions of the work in them.
struct Storyteller {
    dice: Dice,
    versions: usize,
}

/// The work that is meant to count, while its story is drawn.
#[derive(Clone, Copy)]
struct Meant {
    version: Version,
    hour: i64,
    /// Whether the best hand-in counts, so that all others must be worse.
    is_best: bool,
}

impl Storyteller {
    fn version(&mut self, passes: usize) -> Version {
        self.versions += 1;
        Version { number: self.versions, passes }
    }

    fn any_version(&mut self) -> Version {
        let passes = self.dice.below(TESTS + 1);
        self.version(passes)
    }

    fn settings(&mut self) -> Settings {
        Settings {
            penalty: self.dice.one_of(&[5, 10, 20]),
            grace_days: self.dice.one_of(&[0, 0, 1, 3]),
            counts: self.dice.one_of(&[None, None, Some(Counts::Latest), Some(Counts::Best)]),
            names_branch: self.dice.one_in(4),
            names_staff: self.dice.one_in(2),
        }
    }

    /// Draws the story of a team, and adds the `calls` without which nobody could know it.
    fn team(
        &mut self,
        platform: Platform,
        settings: Settings,
        is_plain: bool,
        calls: &mut BTreeMap<i64, Settings>,
    ) -> Team {
        let members = self.dice.one_of(&[1, 1, 2]);
        let extensions: Vec<u64> = (0..members).map(|_| self.dice.one_of(&[0, 0, 0, 2])).collect();
        let has_stated_times = self.dice.one_in(2);
        let mut team = Team { extensions, has_stated_times, ..Team::default() };
        if !is_plain && self.dice.one_in(15) {
            return team;
        }
        let days_late: u64 = if is_plain { 0 } else { self.dice.one_of(&[0, 0, 0, 1, 2, 3]) };
        let is_best =
            settings.counts.map_or(platform == Platform::Git, |counts| counts == Counts::Best);
        let passes = self.dice.one_of(&[1, 2, 2, usize::from(is_best)]);
        let hour = if is_plain { -100 } else { days_late.cast_signed() * 24 - 12 };
        let meant = Meant { version: self.version(passes), hour, is_best };
        team.meant = (passes, days_late);
        if platform != Platform::Git && !is_plain && self.dice.one_in(4) {
            for hour in self.twist(&mut team, meant, platform) {
                calls.insert(hour + 1, settings);
            }
            return team;
        }
        let must_be_seen = match platform {
            Platform::Git => self.commits(&mut team, meant, settings),
            _ => self.uploads(&mut team, meant, platform),
        };
        let is_fixed_later = team.meant.0 != passes;
        team.has_vanished = !is_plain && !is_fixed_later && self.dice.one_in(10);
        if passes == 1
            && !is_fixed_later
            && !team.is_in_doubt
            && team.extensions.len() == 1
            && self.dice.one_in(3)
        {
            team.repair = Some((hour + 1, self.version(TESTS)));
            team.meant.0 = TESTS;
        }
        if must_be_seen || team.has_vanished || team.repair.is_some() {
            calls.insert(hour + 1, settings);
        }
        team.is_in_doubt |= team.has_vanished;
        team
    }

    /// Adds the `meant` upload and a decoy, and draws the event that decides between them. Returns
    /// the hours of both uploads.
    fn twist(&mut self, team: &mut Team, meant: Meant, platform: Platform) -> [i64; 2] {
        let twist = self.dice.one_of(&Twist::ALL);
        let member = self.dice.below(team.extensions.len());
        let (hour, version) = if twist.is_withdrawn() {
            (meant.hour - 6, self.version(0))
        } else {
            (meant.hour + 6, self.any_version())
        };
        team.uploads = vec![
            Upload { member, hour: meant.hour, version: meant.version },
            Upload { member, hour, version },
        ];
        team.uploads.sort_by_key(|upload| upload.hour);
        team.twist = Some(twist);
        let has_only_late_mark = platform == Platform::Canvas && hour > 0 && !team.has_stated_times;
        team.is_in_doubt = twist == Twist::Reactivation || has_only_late_mark;
        [meant.hour, hour]
    }

    /// Adds the uploads around the `meant` one. Returns whether a later one hides that.
    fn uploads(&mut self, team: &mut Team, meant: Meant, platform: Platform) -> bool {
        let members = team.extensions.len();
        let mut upload = |teller: &mut Self, hour, version| {
            team.uploads.push(Upload { member: teller.dice.below(members), hour, version });
        };
        for hour in [meant.hour - 50, meant.hour - 3] {
            if self.dice.one_in(3) {
                let draft = if meant.is_best { self.version(0) } else { self.any_version() };
                upload(self, hour, draft);
            }
        }
        upload(self, meant.hour, meant.version);
        let later = match self.dice.below(8) {
            0 => Some((meant.hour + 24, meant.version)),
            1 => Some((meant.hour + 24, Version::default())),
            2 if meant.is_best => Some((meant.hour + 24, self.version(meant.version.passes - 1))),
            3 | 4 => Some((TOO_LATE, self.any_version())),
            _ => None,
        };
        if let Some((hour, version)) = later {
            upload(self, hour, version);
        }
        let is_late = team.uploads.iter().any(|upload| upload.hour > 0);
        team.is_in_doubt = match platform {
            Platform::Canvas => is_late && !team.has_stated_times,
            // A list with a later time for the same files may be newer than the download.
            Platform::Moodle => later.is_some_and(|(_, version)| version == meant.version),
            _ => false,
        };
        later.is_some()
    }

    /// Adds the commits around the `meant` one. Returns whether a clone is made right after it.
    fn commits(&mut self, team: &mut Team, meant: Meant, settings: Settings) -> bool {
        team.commit("main", -30 * 24, Version::default()).is_by_staff = true;
        let branch = if settings.names_branch {
            BRANCH
        } else {
            self.dice.one_of(&["main", BRANCH, BRANCH])
        };
        if self.dice.one_in(5) {
            let notes = team.commit(branch, -200, Version::default());
            *notes = Commit { date: 90_000, authored: 90_000, notes: 1, ..notes.clone() };
        }
        if self.dice.one_in(4) {
            team.commit("try", -150, self.version(0));
        }
        if self.dice.one_in(2) {
            team.commit(branch, meant.hour - 40, self.version(0));
        }
        if self.dice.one_in(3) {
            team.commit(branch, meant.hour - 1, self.any_version());
        }
        let commit = team.commit(branch, meant.hour, meant.version);
        commit.committer = self.dice.one_in(4).then_some(GITHUB);
        if self.dice.one_in(12) {
            (commit.date, commit.authored) =
                self.dice.one_of(&[(-200_000, -200_000), (80_000, 80_000)]);
            team.is_in_doubt = true;
        }
        let mut last = branch;
        let hour = self.dice.one_of(&[meant.hour + 2, meant.hour + 30, TOO_LATE]);
        if branch != "main" && !self.dice.one_in(3) {
            self.merge(team, meant, hour);
            last = "main";
            // The student fixes a bug on `main`, on the same day as the work that was merged.
            if hour == meant.hour + 2
                && meant.version.passes == 1
                && !team.is_in_doubt
                && self.dice.one_in(2)
            {
                team.commit("main", hour + 1, self.version(TESTS));
                team.meant.0 = TESTS;
                team.is_in_doubt = settings.names_branch;
            }
        }
        if self.dice.one_in(4) {
            team.commit(last, TOO_LATE + 24, self.any_version());
        } else if last == branch
            && meant.version.passes == 1
            && meant.hour < 0
            && !team.is_in_doubt
            && self.dice.one_in(4)
        {
            team.commit(last, meant.hour + 48, self.version(TESTS)).is_by_staff = true;
            team.meant.0 = TESTS;
            team.is_in_doubt = !settings.names_staff;
        }
        self.dice.one_in(3)
    }

    /// Merges the branch with the `meant` work at `hour`, in one of the ways that platforms offer.
    fn merge(&mut self, team: &mut Team, meant: Meant, hour: i64) {
        let tips = team.branches_at(END - 1);
        let tip = tips[BRANCH];
        let notes = team.commits[tip].notes;
        let way = self.dice.below(6);
        match way {
            0 => team.pushes.push(Push { hour, branch: "main", commit: Some(tip) }),
            1 | 2 => {
                let is_by_staff = self.dice.one_in(3);
                let merge = team.commit("main", hour, meant.version);
                merge.is_by_staff = is_by_staff;
                merge.notes = notes;
                merge.is_squash = way == 2;
                merge.committer = merge.is_squash.then_some(GITHUB);
                merge.parents.extend((way == 1).then_some(tip));
            }
            // GitLab squashes, and then fast-forwards (3) or adds a merge commit (4). Only the
            // staff fast-forward, because a student's own squash could not be detected.
            3 | 4 => {
                let is_by_staff = way == 3 || self.dice.one_in(2);
                let squash = team.commit("main", hour, meant.version);
                squash.notes = notes;
                squash.committer = is_by_staff.then_some((STAFF, STAFF));
                if way == 4 {
                    let merge = team.commit("main", hour, meant.version);
                    merge.is_by_staff = is_by_staff;
                    merge.parents.insert(0, tips["main"]);
                }
            }
            _ => {
                let own = std::iter::successors(Some(tip), |at| {
                    team.commits[*at].parents.first().copied()
                });
                let own: Vec<usize> = own.take_while(|at| *at != tips["main"]).collect();
                for at in own.into_iter().rev() {
                    let old = team.commits[at].clone();
                    let new = team.commit("main", hour, old.version);
                    (new.authored, new.notes) = (old.authored, old.notes);
                }
            }
        }
        team.is_in_doubt |= way >= 2 && hour > 0;
        if !self.dice.one_in(3) {
            team.pushes.push(Push { hour, branch: BRANCH, commit: None });
        }
    }
}
