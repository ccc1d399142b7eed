//! Tracks the connections between client ends and servers, and the calls that are being handled.
//!
//! The routing table is plain data that one lock protects. Its methods never wait, wake a thread,
//! run user code or drop user values. They return the callers to wake and the values to drop, so
//! that the network can handle these after releasing the lock.

use std::collections::BTreeMap;
use std::sync::Arc;

use labrt::sync::Slot;
use slab::Slab;

use crate::Name;
use crate::server::ServerInstance;
use crate::service::Answer;

/// The ID of a client end, which is its index in `RoutingTable::ends`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct EndId(pub(crate) u32);

/// The ID of a server name, which is its index in `RoutingTable::hosts`. The ID is assigned when
/// the name is first used, and stays valid after the server is removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ServerId(pub(crate) u32);

#[derive(Debug)]
struct End {
    /// The server that sends through this client end, if known.
    owner: Option<ServerId>,
    destination: Option<ServerId>,
    enabled: bool,
}

#[derive(Debug, Default)]
struct Host {
    /// Number of calls that have arrived under this server name, including calls before restarts.
    incoming_calls: u64,
    instance: Option<Arc<ServerInstance>>,
}

/// The destination of a request: a server ID, and the server instance that was running when the
/// request was sent.
#[derive(Clone, Debug)]
pub(crate) struct Route {
    pub(crate) server: ServerId,
    pub(crate) instance: Arc<ServerInstance>,
}

/// The slot on which a caller waits for the handler's result. If the call is aborted, the caller
/// receives `None` as the result.
pub(crate) type ReplySlot = Slot<Option<Answer>>;

/// A call whose handler is running and whose caller is waiting for the reply.
#[derive(Debug)]
struct InFlightCall {
    call: u32,
    end: EndId,
    server: ServerId,
    caller: ReplySlot,
}

/// Identifies an entry in `RoutingTable::in_flight`. The handler's thread uses the ticket to remove
/// the entry when the handler returns.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CallTicket {
    call: u32,
    slab_key: usize,
}

/// The calls that were aborted by a change to the routing table. Their callers still have to be
/// woken.
#[derive(Debug)]
pub(crate) struct AbortedCalls(pub(crate) Vec<ReplySlot>);

/// The result of adding, replacing or removing a server.
#[derive(Debug)]
pub(crate) struct ServerChange {
    pub(crate) server: ServerId,
    pub(crate) aborted: AbortedCalls,
    /// The server instance that was replaced or removed. Drop it only after releasing the lock,
    /// because its destructor may run user code.
    pub(crate) old_instance: Option<Arc<ServerInstance>>,
}

/// The client ends, servers and in-flight calls of a network.
#[derive(Debug, Default)]
pub(crate) struct RoutingTable {
    ends: Vec<End>,
    end_ids: BTreeMap<Name, EndId>,
    hosts: Vec<Host>,
    server_ids: BTreeMap<Name, ServerId>,
    /// The most recently assigned client end for each pair of (sending server, receiving server).
    ends_by_pair: BTreeMap<(ServerId, ServerId), EndId>,
    in_flight: Slab<InFlightCall>,
}

impl RoutingTable {
    /// Adds a disabled, unconnected client end. Returns `None` if the name is already in use.
    pub(crate) fn make_end(&mut self, name: Name) -> Option<EndId> {
        let id = EndId(self.ends.len() as u32);
        if self.end_ids.contains_key(&name) {
            return None;
        }
        self.end_ids.insert(name, id);
        self.ends.push(End { owner: None, destination: None, enabled: false });
        Some(id)
    }

    /// Returns the ID of the client end called `name`, if it exists.
    pub(crate) fn end_id(&self, name: &str) -> Option<EndId> {
        self.end_ids.get(name).copied()
    }

    /// Returns the ID of the server called `name`, or `None` if the name has never been used.
    pub(crate) fn server_id(&self, name: &str) -> Option<ServerId> {
        self.server_ids.get(name).copied()
    }

    /// Returns `true` if a server is currently running under `name`.
    pub(crate) fn is_running(&self, name: &str) -> bool {
        self.server_id(name).is_some_and(|id| self.hosts[id.0 as usize].instance.is_some())
    }

    fn get_or_insert_server(&mut self, name: &Name) -> ServerId {
        self.server_id(name).unwrap_or_else(|| {
            let id = ServerId(self.hosts.len() as u32);
            self.server_ids.insert(name.clone(), id);
            self.hosts.push(Host::default());
            id
        })
    }

    /// Connects a client end to `server`, which does not have to be running yet. Returns the
    /// server's ID.
    pub(crate) fn connect(&mut self, end: EndId, server: &Name) -> ServerId {
        let server = self.get_or_insert_server(server);
        self.end_mut(end).destination = Some(server);
        server
    }

    /// Records that the server `owner` sends through the client end `id`. The end should already be
    /// connected.
    pub(crate) fn assign(&mut self, id: EndId, owner: &Name) {
        let owner = self.get_or_insert_server(owner);
        let end = self.end_mut(id);
        end.owner = Some(owner);
        if let Some(server) = end.destination.filter(|server| *server != owner) {
            self.ends_by_pair.insert((owner, server), id);
        }
    }

    /// Returns the client end that connects the same two servers as `end`, in the opposite
    /// direction.
    pub(crate) fn reverse_end(&self, end: EndId) -> Option<EndId> {
        let End { owner, destination, .. } = self.ends[end.0 as usize];
        self.ends_by_pair.get(&(destination?, owner?)).copied()
    }

    /// Enables a client end.
    pub(crate) fn enable(&mut self, end: EndId) {
        self.end_mut(end).enabled = true;
    }

    /// Disables a client end, and returns its in-flight calls, which are aborted.
    pub(crate) fn disable(&mut self, end: EndId) -> AbortedCalls {
        self.end_mut(end).enabled = false;
        self.abort_calls(|call| call.end == end)
    }

    /// Registers `instance` under its name, replacing any server that was running under that name.
    pub(crate) fn add_server(&mut self, instance: Arc<ServerInstance>) -> ServerChange {
        let server = self.get_or_insert_server(&instance.name);
        self.replace_instance(server, Some(instance))
    }

    /// Removes the running instance of `server`, if there is one.
    pub(crate) fn delete_server(&mut self, server: ServerId) -> ServerChange {
        self.replace_instance(server, None)
    }

    fn replace_instance(
        &mut self,
        server: ServerId,
        instance: Option<Arc<ServerInstance>>,
    ) -> ServerChange {
        let old_instance = std::mem::replace(&mut self.host_mut(server).instance, instance);
        ServerChange {
            server,
            aborted: self.abort_calls(|call| call.server == server),
            old_instance,
        }
    }

    /// Returns the number of calls that have arrived at `server`.
    pub(crate) fn incoming_calls(&self, server: ServerId) -> u64 {
        self.hosts[server.0 as usize].incoming_calls
    }

    /// Returns the destination of a request that is sent through `end`. Returns `None` if the end
    /// is disabled, or is not connected to a running server.
    pub(crate) fn route(&self, end: EndId) -> Option<Route> {
        if self.ends[end.0 as usize].enabled { self.destination(end) } else { None }
    }

    /// Returns the running server that `end` is connected to, if any, even if the end is disabled.
    pub(crate) fn destination(&self, end: EndId) -> Option<Route> {
        let server = self.ends[end.0 as usize].destination?;
        let instance = self.hosts[server.0 as usize].instance.clone()?;
        Some(Route { server, instance })
    }

    /// Counts a call that has arrived at its server, and registers the waiting caller.
    ///
    /// Returns `None` if the end was disabled or the server was removed or replaced while the
    /// request was in transit. The handler should still run in that case, but no caller waits for
    /// its reply.
    pub(crate) fn begin_call(
        &mut self,
        call: u32,
        end: EndId,
        route: &Route,
        caller: &ReplySlot,
    ) -> Option<CallTicket> {
        let enabled = self.ends[end.0 as usize].enabled;
        let host = self.host_mut(route.server);
        host.incoming_calls += 1;
        let running = host.instance.as_ref();
        let is_same_instance = running.is_some_and(|running| Arc::ptr_eq(running, &route.instance));
        (enabled && is_same_instance).then(|| CallTicket {
            call,
            slab_key: self.in_flight.insert(InFlightCall {
                call,
                end,
                server: route.server,
                caller: caller.clone(),
            }),
        })
    }

    /// Counts a one-way message that has arrived through `end`, and returns its destination.
    /// Returns `None` if no server is running at the destination.
    pub(crate) fn record_one_way_arrival(&mut self, end: EndId) -> Option<Route> {
        let route = self.destination(end)?;
        self.host_mut(route.server).incoming_calls += 1;
        Some(route)
    }

    /// Removes an in-flight call after its handler has returned. Returns `true` if the caller is
    /// still waiting. After this point, changes to the routing table cannot abort the call.
    pub(crate) fn finish_call(&mut self, ticket: CallTicket) -> bool {
        let entry = self.in_flight.get(ticket.slab_key);
        let is_waiting = entry.is_some_and(|call| call.call == ticket.call);
        if is_waiting {
            self.in_flight.remove(ticket.slab_key);
        }
        is_waiting
    }

    fn abort_calls(&mut self, should_abort: impl Fn(&InFlightCall) -> bool) -> AbortedCalls {
        let mut callers = Vec::new();
        self.in_flight.retain(|_, call| {
            let is_aborted = should_abort(call);
            if is_aborted {
                callers.push(call.caller.clone());
            }
            !is_aborted
        });
        AbortedCalls(callers)
    }

    fn end_mut(&mut self, end: EndId) -> &mut End {
        &mut self.ends[end.0 as usize]
    }

    fn host_mut(&mut self, server: ServerId) -> &mut Host {
        &mut self.hosts[server.0 as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Server;

    fn instance(name: &str) -> Arc<ServerInstance> {
        Arc::new(ServerInstance { name: name.into(), server: Server::new() })
    }

    /// Returns a routing table with one enabled client end that is connected to a running server.
    /// Also returns the IDs of the end and the server.
    fn connected_table() -> (RoutingTable, EndId, ServerId) {
        let mut table = RoutingTable::default();
        let end = table.make_end("end".into()).unwrap();
        let server = table.add_server(instance("server")).server;
        assert_eq!(table.connect(end, &"server".into()), server);
        table.enable(end);
        (table, end, server)
    }

    #[test]
    fn routing_requires_an_enabled_client_and_a_running_server() {
        let (mut table, end, server) = connected_table();
        assert_eq!(table.route(end).unwrap().server, server);
        table.disable(end);
        assert!(table.route(end).is_none());
        table.enable(end);
        table.delete_server(server);
        assert!(table.route(end).is_none());
        table.add_server(instance("server"));
        assert!(table.route(end).is_some());
        table.connect(end, &"not there".into());
        assert!(table.route(end).is_none());
    }

    #[test]
    fn routing_table_rejects_a_duplicate_client_name() {
        let (mut table, ..) = connected_table();
        assert!(table.make_end("end".into()).is_none());
    }

    #[test]
    fn finishing_a_call_twice_does_not_affect_the_next_call_in_the_same_slot() {
        let (mut table, end, _) = connected_table();
        let route = table.route(end).unwrap();
        let first = table.begin_call(1, end, &route, &Slot::new()).unwrap();
        assert!(table.finish_call(first));
        let second = table.begin_call(2, end, &route, &Slot::new()).unwrap();
        assert_eq!(first.slab_key, second.slab_key);
        assert!(!table.finish_call(first), "the place belongs to another call now");
        assert!(table.finish_call(second));
    }

    #[test]
    fn disabling_a_client_aborts_only_the_calls_of_that_client() {
        let (mut table, end, _) = connected_table();
        let other = table.make_end("other".into()).unwrap();
        table.connect(other, &"server".into());
        table.enable(other);
        let route = table.route(end).unwrap();
        let aborted_call = table.begin_call(1, end, &route, &Slot::new()).unwrap();
        let other_call = table.begin_call(2, other, &route, &Slot::new()).unwrap();
        assert_eq!(table.disable(end).0.len(), 1);
        assert!(!table.finish_call(aborted_call));
        assert!(table.finish_call(other_call));
    }

    #[test]
    fn replacing_a_server_aborts_pending_calls_but_keeps_the_call_count() {
        let (mut table, end, server) = connected_table();
        let route = table.route(end).unwrap();
        let call = table.begin_call(1, end, &route, &Slot::new()).unwrap();
        let change = table.add_server(instance("server"));
        assert_eq!(change.server, server);
        assert_eq!(change.aborted.0.len(), 1);
        assert!(change.old_instance.is_some());
        assert!(!table.finish_call(call));
        let late_call = table.begin_call(2, end, &route, &Slot::new());
        assert!(late_call.is_none(), "the route leads to the old instance");
        assert_eq!(table.incoming_calls(server), 2);
    }
}
