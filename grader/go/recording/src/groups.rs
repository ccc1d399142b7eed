//! Assigns each Raft instance in a run to a cluster (a group), a server and an incarnation.
//!
//! Rafts belong to the same cluster if they have the same service, the same group ID and the same
//! number of peers. A test may create several such clusters one after another. The content of a
//! server's storage distinguishes a restart from a new cluster.

use std::collections::{HashMap, HashSet};
use std::rc::Rc;

use protocol::cluster::Incarnation;
use protocol::{Failure, NotObserved, Watched};
use raft_checkers::{Property, Situations};

use crate::budget::{BUDGET_EXCEEDED, MemoryBudget, MemoryCharge};
use crate::dialect::Dialect;
use crate::group::Group;
use crate::log_sizes::LogSizes;
use crate::participants::{NodeId, Participants, parameters};
use crate::record::{Class, Hook, ObjectId, Record, RecordKind, SHARED_CHANNEL_OWNER};
use crate::values::{Pointer, is_stop_method, parse_json};
use crate::{Findings, Review, Stalls};

/// Maximum number of servers in a cluster that is checked. No lab uses more.
const MAX_PEERS: usize = 64;

const NO_CONSTRUCTOR: &str = "`grader` saw no constructor create the Raft. It recognizes a \
    constructor like `Make(peers []*ClientEnd, me int, …) *Raft`";
const NO_PEERS: &str = "the Raft's constructor did not receive a list of peers and the server's \
    index in that list, as in `Make(peers []*ClientEnd, me int, …)`";
const TOO_MANY_PEERS: &str = "the cluster has more than 64 servers";

/// One incarnation of a Raft server.
#[derive(Debug)]
pub(crate) struct RaftInstance {
    /// The index of the Raft's cluster in `Groups::clusters`.
    pub(crate) group: usize,
    pub(crate) incarnation: Incarnation,
    pub(crate) node: NodeId,
    /// The network endpoints that lead to the Raft's peers, indexed by server ID.
    pub(crate) peers: Vec<ObjectId>,
    _charge: MemoryCharge,
}

#[derive(Default)]
pub(crate) struct Groups {
    pub(crate) dialect: Rc<Dialect>,
    pub(crate) clusters: Vec<Group>,
    /// All Raft instances, keyed by the call ID of their constructor.
    pub(crate) rafts: HashMap<u64, RaftInstance>,
    /// The index of the most recent cluster for each combination of service, group ID and cluster
    /// size.
    latest_cluster: HashMap<(String, Option<String>, usize), usize>,
    /// The key in `rafts` of the Raft instance that belongs to each node.
    raft_by_node: HashMap<NodeId, u64>,
    raft_by_storage: HashMap<ObjectId, u64>,
    log_sizes: LogSizes,
    violation: Option<Failure>,
    budget: MemoryBudget,
    /// Whether a Raft was left unchecked because the memory budget was exceeded.
    is_truncated: bool,
    /// The reason why an object with the RPC handlers of a Raft belongs to no cluster. It is
    /// meaningful only if the run has no cluster at all.
    rejection_reason: Option<&'static str>,
    /// Whether the run executes an exploration scenario. Such a run has only one cluster.
    is_scenario: bool,
}

impl Groups {
    /// Passes a record to the cluster that it belongs to. Returns a failure if the record reveals
    /// the first violation of the run.
    pub(crate) fn process_record(
        &mut self,
        record: &Record<'_>,
        participants: &Participants,
    ) -> Option<&Failure> {
        if record.kind == RecordKind::Note {
            self.is_scenario |= record.note().0 == "step";
            let group = self.clusters.last_mut().filter(|_| self.violation.is_none())?;
            return Some(self.violation.insert(group.violation_from_note(record)?));
        }
        if record.class == Class::Raft && record.kind != RecordKind::Begin(Hook::Constructor) {
            self.rejection_reason.get_or_insert(NO_CONSTRUCTOR);
        }
        let raft_of_node = |node: Option<NodeId>| self.raft_by_node.get(&node?).copied();
        let raft_id = match record.kind {
            RecordKind::Begin(Hook::Constructor) if record.class == Class::Raft => {
                let rejection_reason = self.register_raft(record, participants).err();
                self.rejection_reason = self.rejection_reason.or(rejection_reason);
                None
            }
            RecordKind::Receive if record.caller.address == SHARED_CHANNEL_OWNER => {
                self.clusters.iter_mut().for_each(Group::mark_shared_apply_channel);
                None
            }
            RecordKind::Begin(Hook::Handler) if record.class == Class::Raft => {
                // An object that no constructor returned gets the ID of the Raft that first calls
                // it. `acting_raft` is then `None`, as for a call that a Raft makes to itself.
                let raft_id = participants.acting_raft(record);
                self.clusters.last_mut()?.has_unmatched_handler |=
                    raft_id.and(raft_of_node(participants.node(record.object))).is_none();
                raft_id
            }
            RecordKind::Begin(Hook::Save) => raft_of_node(participants.node(record.caller)),
            RecordKind::Begin(Hook::Copy) => self.raft_by_storage.get(&record.object).copied(),
            RecordKind::Exit => {
                raft_of_node(participants.process_node(record.object.address as u32))
            }
            _ => participants.acting_raft(record),
        };
        let raft = self.rafts.get(&raft_id?)?;
        self.log_sizes.process_record(record, raft);
        let group = &mut self.clusters[raft.group];
        let is_crash = match record.kind {
            RecordKind::Begin(Hook::Method) => is_stop_method(record.name()),
            kind => matches!(kind, RecordKind::Exit | RecordKind::Begin(Hook::Copy)),
        };
        if record.kind == RecordKind::Begin(Hook::Copy) {
            group.record_storage_copy(raft.incarnation.server);
        }
        if is_crash {
            group.crash_server(raft.incarnation, record.ns);
            return None;
        }
        if self.violation.is_some() || self.is_truncated {
            return None;
        }
        let mut violation = group.process_record(record, raft)?;
        if self.latest_cluster.len() > 1 {
            violation.message = format!("in {}, {}", group.name, violation.message);
        }
        Some(self.violation.insert(violation))
    }

    /// Adds the Raft that a constructor creates to its cluster. The error says why the Raft cannot
    /// be checked.
    fn register_raft(
        &mut self,
        record: &Record<'_>,
        participants: &Participants,
    ) -> Result<(), &'static str> {
        let node = participants.node(record.object).ok_or(BUDGET_EXCEEDED)?;
        let values = || parameters(record).map(|(_, value)| value);
        let peers: Vec<Option<Pointer>> = values().find_map(parse_json).ok_or(NO_PEERS)?;
        let me_values =
            parameters(record).filter(|(name, _)| *name == "me").map(|(_, value)| value);
        let server = me_values.chain(values()).find_map(parse_json::<usize>);
        let server = server.filter(|server| *server < peers.len()).ok_or(NO_PEERS)?;
        if peers.len() > MAX_PEERS {
            return Err(TOO_MANY_PEERS);
        }
        if self.budget.is_exceeded() {
            self.is_truncated = true;
            return Err(BUDGET_EXCEEDED);
        }
        let storage = values().find_map(parse_json::<Pointer>);
        let has_state = storage.is_some_and(|storage| storage.bytes > 0);
        let node_info = &participants.nodes[node];
        let key = (node_info.service.clone(), node_info.group.clone(), peers.len());
        let latest = self.latest_cluster.get(&key).copied();
        let group = latest.filter(|old| {
            has_state || self.is_scenario || self.clusters[*old].may_start_empty(server)
        });
        let group = group.unwrap_or_else(|| {
            if let Some(old) = latest {
                self.clusters[old].record_replacement(server);
            }
            let id = node_info.group.iter().map(|id| format!(" {id}"));
            let name = id.fold(node_info.service.clone(), |a, b| a + &b);
            let mut group = Group::new(name, peers.len(), &self.dialect, &self.budget);
            group.situations = self.is_scenario.then(|| Situations::new(peers.len()));
            self.clusters.push(group);
            self.latest_cluster.insert(key, self.clusters.len() - 1);
            self.clusters.len() - 1
        });
        let incarnation = self.clusters[group].start_server(server, has_state, record.ns);
        if storage.is_some() && !has_state {
            self.clusters[group].record_empty_start(server);
        }
        let is_channel = |name: &str| ["ch", "appl"].iter().any(|part| name.contains(part));
        if !parameters(record).any(|(name, _)| is_channel(&name.to_lowercase())) {
            self.clusters[group].allow_unobserved_applies(incarnation);
        }
        let charge =
            self.budget.charge(4 * size_of::<RaftInstance>() + peers.len() * size_of::<ObjectId>());
        let peers =
            peers.iter().map(|end| record.object_at(end.map_or(0, |pointer| pointer.at))).collect();
        self.rafts.insert(
            record.call_id,
            RaftInstance { group, incarnation, node, peers, _charge: charge },
        );
        self.raft_by_node.insert(node, record.call_id);
        self.raft_by_storage
            .extend(storage.map(|storage| (record.object_at(storage.at), record.call_id)));
        Ok(())
    }

    /// Combines the results of all clusters. `is_complete` specifies whether the recording could be
    /// read to its end.
    pub(crate) fn into_review(self, is_complete: bool) -> Review {
        let mut watched = Vec::<Watched>::new();
        for (index, cluster_result) in
            self.clusters.iter().flat_map(|group| group.property_checks().into_iter().enumerate())
        {
            if index == watched.len() {
                watched.push(Watched {
                    property: cluster_result.property.name().into(),
                    ..Watched::default()
                });
            }
            let total = &mut watched[index];
            total.checks += cluster_result.checks;
            let incomplete =
                (!is_complete).then(|| "the recording of the run is incomplete".to_owned());
            let over_budget = self.is_truncated.then(|| BUDGET_EXCEEDED.to_owned());
            let reason = cluster_result.hidden.or(incomplete).or(over_budget);
            total.not_observed = total.not_observed.take().or(reason.map(NotObserved::Other));
        }
        for unchecked in watched.iter_mut().filter(|_| self.violation.is_some()) {
            unchecked.not_observed.get_or_insert(NotObserved::AfterViolation);
        }
        let violated =
            self.violation.as_ref().and_then(Failure::violated).and_then(Property::named);
        if let Some(property) = violated.map(Property::name) {
            match watched.iter_mut().find(|entry| entry.property == property) {
                Some(entry) => entry.violated = true,
                None => watched.push(Watched {
                    property: property.into(),
                    violated: true,
                    ..Watched::default()
                }),
            }
        }
        // Omit the warnings if there is a violation, because the violation's message already
        // mentions the problems that preceded it.
        let mut warnings_by_group = self.clusters.iter().map(|group| &group.warnings);
        let first = warnings_by_group
            .find(|warnings| !warnings.is_empty())
            .filter(|_| self.violation.is_none());
        let warnings = first.cloned().unwrap_or_default();
        let no_cluster_reason = self.rejection_reason.filter(|_| self.clusters.is_empty());
        let largest_log = self.log_sizes.explain_largest(&self.clusters).filter(|_| is_complete);
        let is_observed = is_complete && !self.is_truncated && self.violation.is_none();
        let latest: HashSet<usize> =
            self.latest_cluster.into_values().filter(|_| is_observed).collect();
        let groups =
            self.clusters.into_iter().enumerate().filter(|(index, _)| latest.contains(index));
        let groups = groups.filter_map(|(_, group)| group.into_final_state()).collect();
        Review {
            stalls: Stalls { groups, has_several_groups: latest.len() > 1 },
            findings: Findings { violation: self.violation, watched },
            warnings,
            no_cluster_reason,
            largest_log,
            ..Review::default()
        }
    }
}
