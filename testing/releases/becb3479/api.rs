const _: () = { fn f() { labrt::host::show_to_debugger() } };
const _: () = { fn f() -> std::ops::Range<usize> { labrt::host::open_reserved_stacks() } };
const _: () = { fn f(a0: &labrpc::Network, a1: &str, a2: (impl std::convert::Into<labrpc::Name>)) { <labrpc::Network>::assign(a0, a1, a2) } };
const _: () = { fn f(a0: &labrpc::intercept::Request<'_>) -> bool { <labrpc::intercept::Request<'_>>::is_answer(a0) } };
const _: () = { fn f(a0: fn(&[u8])) { labrt::printing::listen(a0) } };
const _: () = { fn f(a0: usize) { labrt::host::prepare_thread(a0) } };
const _: () = { fn f(a0: usize) { labrt::host::reserve_stacks(a0) } };
const _: () = { use labrt::printing; };
