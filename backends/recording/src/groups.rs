//! Which Rafts of a run belong together, and which life of its server each one is.
//!
//! Rafts are of one group if they serve the same service, with the same group id and as many peers.
//! A test may make several such clusters in turn, and the storage tells a new one from a restart.

use std::collections::{HashMap, HashSet};
use std::rc::Rc;

use protocol::cluster::Incarnation;
use protocol::{Failure, Watched};
use raft_checkers::{Property, Situations};

use crate::budget::{Budget, Charge, SPENT};
use crate::dialect::Dialect;
use crate::group::Group;
use crate::participants::{NodeId, Participants, parameters};
use crate::record::{Class, Hook, Kind, MANY, Object, Record};
use crate::values::{Pointer, read, stops};
use crate::{Findings, Review, Stalls};

/// More peers are no lab's.
const MOST_PEERS: usize = 64;

/// One life of a Raft.
#[derive(Debug)]
pub(crate) struct Raft {
    /// The place of its group among all.
    pub(crate) group: usize,
    pub(crate) life: Incarnation,
    pub(crate) node: NodeId,
    /// The ends that lead to its peers, by their numbers.
    pub(crate) peers: Vec<Object>,
    _charge: Charge,
}

#[derive(Default)]
pub(crate) struct Groups {
    pub(crate) dialect: Rc<Dialect>,
    pub(crate) all: Vec<Group>,
    /// The Rafts, by the numbers of their constructors' calls.
    pub(crate) rafts: HashMap<u64, Raft>,
    /// The latest group of each service, group id and size.
    latest: HashMap<(String, Option<String>, usize), usize>,
    /// The Raft of each node, and of each storage.
    of_nodes: HashMap<NodeId, u64>,
    of_storages: HashMap<Object, u64>,
    violation: Option<Failure>,
    budget: Budget,
    /// Whether a Raft was left out, since the budget was spent.
    is_cut: bool,
    /// Whether any object has the handlers of a Raft.
    has_voters: bool,
    /// Whether our player makes the run, which then has only one cluster.
    is_played: bool,
}

impl Groups {
    /// Takes in a record, and returns the run's first violation if this is it.
    pub(crate) fn take(&mut self, record: &Record<'_>, who: &Participants) -> Option<&Failure> {
        if record.kind == Kind::Note {
            self.is_played |= record.note().0 == "step";
            let group = self.all.last_mut().filter(|_| self.violation.is_none())?;
            return Some(self.violation.insert(group.complaint(record)?));
        }
        self.has_voters |= record.class == Class::Raft;
        let of_node = |node: Option<NodeId>| self.of_nodes.get(&node?).copied();
        let number = match record.kind {
            Kind::Begin(Hook::Constructor) if record.class == Class::Raft => {
                self.starts(record, who);
                None
            }
            Kind::Receive if record.caller.address == MANY => {
                self.all.iter_mut().for_each(Group::hide_applies);
                None
            }
            Kind::Begin(Hook::Save) => of_node(who.node(record.caller)),
            Kind::Begin(Hook::Copy) => self.of_storages.get(&record.object).copied(),
            Kind::Exit => of_node(who.process(record.object.address as u32)),
            _ => who.acting_raft(record),
        };
        let raft = self.rafts.get(&number?)?;
        let group = &mut self.all[raft.group];
        let ends = match record.kind {
            Kind::Begin(Hook::Method) => stops(record.name()),
            kind => matches!(kind, Kind::Exit | Kind::Begin(Hook::Copy)),
        };
        if record.kind == Kind::Begin(Hook::Copy) {
            group.copies(raft.life.server);
        }
        if ends {
            group.crashes(raft.life, record.ns);
            return None;
        }
        if self.violation.is_some() || self.is_cut {
            return None;
        }
        let mut violation = group.take(record, raft)?;
        if self.latest.len() > 1 {
            violation.message = format!("in {}, {}", group.name, violation.message);
        }
        Some(self.violation.insert(violation))
    }

    fn starts(&mut self, record: &Record<'_>, who: &Participants) -> Option<()> {
        let node = who.node(record.object)?;
        let values = || parameters(record).map(|(_, value)| value);
        let peers: Vec<Option<Pointer>> = values().find_map(read)?;
        let named = parameters(record).filter(|(name, _)| *name == "me").map(|(_, value)| value);
        let server: usize = named.chain(values()).find_map(read)?;
        if server >= peers.len() || peers.len() > MOST_PEERS {
            return None;
        }
        if self.budget.is_spent() {
            self.is_cut = true;
            return None;
        }
        let storage = values().find_map(read::<Pointer>);
        let has_state = storage.is_some_and(|it| it.bytes > 0);
        let told = &who.nodes[node];
        let key = (told.service.clone(), told.group.clone(), peers.len());
        let latest = self.latest.get(&key).copied();
        let group = latest
            .filter(|old| has_state || self.is_played || self.all[*old].may_start_empty(server));
        let group = group.unwrap_or_else(|| {
            if let Some(old) = latest {
                self.all[old].ends_empty(server);
            }
            let id = told.group.iter().map(|id| format!(" {id}"));
            let name = id.fold(told.service.clone(), |a, b| a + &b);
            let mut group = Group::new(name, peers.len(), &self.dialect, &self.budget);
            group.situations = self.is_played.then(|| Situations::new(peers.len()));
            self.all.push(group);
            self.latest.insert(key, self.all.len() - 1);
            self.all.len() - 1
        });
        let life = self.all[group].starts(server, has_state, record.ns);
        if storage.is_some() && !has_state {
            self.all[group].restores_nothing(server);
        }
        let is_channel = |name: &str| ["ch", "appl"].iter().any(|part| name.contains(part));
        if !parameters(record).any(|(name, _)| is_channel(&name.to_lowercase())) {
            self.all[group].may_apply_unseen(life);
        }
        let charge = self.budget.charge(4 * size_of::<Raft>() + peers.len() * size_of::<Object>());
        let peers = peers.iter().map(|end| record.at(end.map_or(0, |it| it.at))).collect();
        self.rafts.insert(record.number, Raft { group, life, node, peers, _charge: charge });
        self.of_nodes.insert(node, record.number);
        self.of_storages.extend(storage.map(|it| (record.at(it.at), record.number)));
        Some(())
    }

    /// What all groups say together, of a recording that `is_whole` or not.
    pub(crate) fn review(mut self, is_whole: bool) -> Review {
        let mut watched = Vec::<Watched>::new();
        for (place, seen) in self.all.iter().flat_map(|it| it.watched().into_iter().enumerate()) {
            if place == watched.len() {
                watched
                    .push(Watched { property: seen.property.name().into(), ..Watched::default() });
            }
            let all = &mut watched[place];
            all.checks += seen.checks;
            let broken = (!is_whole).then(|| "the run's recording breaks off".to_owned());
            let cut = self.is_cut.then(|| SPENT.to_owned());
            all.not_observed = all.not_observed.take().or(seen.hidden).or(broken).or(cut);
        }
        for unchecked in watched.iter_mut().filter(|_| self.violation.is_some()) {
            unchecked.not_observed.get_or_insert_with(|| raft_trace::AFTER_A_VIOLATION.into());
        }
        let violated =
            self.violation.as_ref().and_then(Failure::violated).and_then(Property::named);
        if let Some(property) = violated.map(Property::name) {
            match watched.iter_mut().find(|it| it.property == property) {
                Some(known) => known.violated = true,
                None => watched.push(Watched {
                    property: property.into(),
                    violated: true,
                    ..Watched::default()
                }),
            }
        }
        // A violation names the departures that came before it.
        let mut departures = self.all.iter_mut().map(Group::take_warnings);
        let first = departures.find(|all| !all.is_empty()).filter(|_| self.violation.is_none());
        let warnings = first.unwrap_or_default();
        let has_only_strangers = self.has_voters && self.all.is_empty();
        let is_seen = is_whole && !self.is_cut && self.violation.is_none();
        let latest: HashSet<usize> = self.latest.into_values().filter(|_| is_seen).collect();
        let groups = self.all.into_iter().enumerate().filter(|(place, _)| latest.contains(place));
        let groups = groups.filter_map(|(_, group)| group.end()).collect();
        Review {
            stalls: Stalls { groups, are_several: latest.len() > 1 },
            findings: Findings { violation: self.violation, watched },
            warnings,
            has_only_strangers,
            ..Review::default()
        }
    }
}
