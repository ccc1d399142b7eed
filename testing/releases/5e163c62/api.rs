const _: () = { fn f(a0: &labrpc::Network) -> u64 { <labrpc::Network>::one_way_count(a0) } };
const _: () = { fn f(a0: labrpc::ClientEnd, a1: &'static [&'static str]) -> labrpc::ClientEnd { <labrpc::ClientEnd>::with_requests(a0, a1) } };
