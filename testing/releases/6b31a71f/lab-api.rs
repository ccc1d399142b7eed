const _: () = { fn f(a0: &labkit::Context) -> std::collections::BTreeSet<protocol::Lead> { <labkit::Context>::leads(a0) } };
const _: () = { fn f(a0: &labkit::Context, a1: protocol::Lead) { <labkit::Context>::add_lead(a0, a1) } };
const _: () = { fn f(a0: &labkit::Scenario) -> std::time::Duration { <labkit::Scenario>::catch_up_time(a0) } };
const _: () = { fn f(a0: &labkit::Scenario, a1: protocol::Lead, a2: u64, a3: &labkit::drawn::Options) -> labkit::Scenario { <labkit::Scenario>::aimed_at(a0, a1, a2, a3) } };
const _: () = { fn f(a0: u64, a1: &labkit::drawn::Options) -> labkit::Scenario { <labkit::Scenario>::draw_widely(a0, a1) } };
const _: () = { struct W<E, Own>(E, Own); impl<E, Own: labkit::cluster::Observer<E>> W<E, Own> { fn f(a0: &Own, a1: raft_suite::Incarnation, a2: &contracts::raft::Persister) { Own::restores(a0, a1, a2) } } };
