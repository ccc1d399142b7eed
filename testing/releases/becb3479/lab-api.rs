const _: () = { const fn f(a0: raft_suite::safety::Property) -> &'static str { <raft_suite::safety::Property>::kept_by(a0) } };
const _: () = { fn f(a0: &labkit::Failure) -> String { <labkit::Failure>::headline(a0) } };
const _: () = { fn f<C: labapi::Contract>() -> Option<&'static str> { labapi::faulty_type::<C>() } };
const _: () = { struct W<Own>(Own); impl<Own: labapi::Contract> W<Own> { fn f() -> bool { Own::IS_ENCODING_TESTED } } };
