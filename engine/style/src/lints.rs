//! Lists the lints that the `style` suite enables. They cover established Rust style, and mistakes
//! that are likely in lab solutions.
//!
//! Clippy's lints are listed individually instead of by group, so that a new toolchain does not
//! change a submission's score. The compiler's default warnings are reported too. An `allow` or
//! `expect` attribute is itself reported if it does not specify a reason.

/// A lint, or a group of compiler lints, that the `style` suite enables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lint {
    /// The name of the lint, such as `clippy::needless_return`.
    pub lint: &'static str,
    /// The reason why the lint is enabled.
    pub why: &'static str,
    /// Whether the lint is reported even if an attribute allows it.
    pub even_if_allowed: bool,
}

const fn enable(lint: &'static str, why: &'static str) -> Lint {
    Lint { lint, why, even_if_allowed: false }
}

/// All enabled lints, in the order in which they are passed to the compiler.
pub const LOOKED_FOR: &[Lint] = &[
    // Compiler lints that are enabled in addition to the default warnings.
    enable("missing_docs", "what others may call is described"),
    enable("unused", "what is not used is noise, and a result that is ignored hides an error"),
    enable("nonstandard_style", "names tell types, constants and values apart"),
    // This lint reports attributes that suppress a lint without giving a reason.
    Lint {
        lint: "clippy::allow_attributes_without_reason",
        why: "an exception says why it is one",
        even_if_allowed: true,
    },
    // These lints report code that is probably a mistake.
    enable("clippy::absurd_extreme_comparisons", "a comparison that is always the same"),
    enable("clippy::almost_swapped", "two assignments that do not swap"),
    enable("clippy::arc_with_non_send_sync", "an `Arc` of what no other thread can have"),
    enable("clippy::await_holding_lock", "a lock that is held while others run"),
    enable("clippy::bad_bit_mask", "a mask that makes the comparison constant"),
    enable("clippy::cmp_owned", "a copy made only to be compared"),
    enable("clippy::derive_ord_xor_partial_ord", "two orders that may differ"),
    enable("clippy::derived_hash_with_manual_eq", "equal values with different hashes"),
    enable("clippy::drop_non_drop", "a drop that does nothing"),
    enable("clippy::empty_loop", "a loop that burns a processor"),
    enable("clippy::eq_op", "the same on both sides"),
    enable("clippy::erasing_op", "a product that is always 0"),
    enable("clippy::exit", "a library that ends the process"),
    enable("clippy::float_cmp", "floating-point numbers compared exactly"),
    enable("clippy::if_same_then_else", "two branches that do the same"),
    enable("clippy::ifs_same_cond", "a condition that was asked before"),
    enable(
        "clippy::implicit_saturating_sub",
        "a subtraction guarded by hand instead of `saturating_sub`",
    ),
    enable("clippy::infallible_destructuring_match", "a match with one arm instead of a `let`"),
    enable("clippy::infinite_iter", "an iterator without an end"),
    enable("clippy::iter_next_loop", "a loop over the first element only"),
    enable("clippy::let_underscore_lock", "a lock that is released at once"),
    enable("clippy::mem_replace_with_default", "`mem::replace` instead of `mem::take`"),
    enable("clippy::min_max", "bounds the wrong way round"),
    enable("clippy::mut_mutex_lock", "a lock taken where `&mut` is lock enough"),
    enable("clippy::mutable_key_type", "a key that may change in its map"),
    enable("clippy::mutex_atomic", "a lock around one number instead of an atomic"),
    enable("clippy::never_loop", "a loop that never repeats"),
    enable("clippy::nonminimal_bool", "a condition that is harder than it needs to be"),
    enable("clippy::option_env_unwrap", "an environment that is known only while building"),
    enable("clippy::out_of_bounds_indexing", "an index that is never there"),
    enable("clippy::overly_complex_bool_expr", "a part of a condition that changes nothing"),
    enable("clippy::print_stderr", "a library logs with `tracing`"),
    enable("clippy::print_stdout", "a library logs with `tracing`"),
    enable("clippy::range_plus_one", "`a..b + 1` instead of `a..=b`"),
    enable("clippy::rc_mutex", "a lock in an `Rc`, which no other thread can have"),
    enable("clippy::reversed_empty_ranges", "a range without elements"),
    enable("clippy::same_functions_in_if_condition", "a condition that was asked before"),
    enable("clippy::self_assignment", "an assignment that changes nothing"),
    enable("clippy::suspicious_arithmetic_impl", "an operator that does what another is for"),
    enable("clippy::suspicious_assignment_formatting", "`=-` where `-=` may be meant"),
    enable("clippy::suspicious_else_formatting", "an `else` that may be missing"),
    enable("clippy::suspicious_unary_op_formatting", "an operator that looks like another"),
    enable("clippy::unused_io_amount", "a read or write that may have been partial"),
    enable("clippy::while_immutable_condition", "a loop that cannot end"),
    enable("clippy::zombie_processes", "a process that nobody waits for"),
    // These lints report code that has a simpler form.
    enable("clippy::assign_op_pattern", "`a = a + b` instead of `a += b`"),
    enable("clippy::blocks_in_conditions", "a condition with a block in it"),
    enable("clippy::bool_assert_comparison", "an assertion about `true`"),
    enable("clippy::bool_comparison", "a comparison with `true`"),
    enable("clippy::clone_on_copy", "a clone of a plain value"),
    enable("clippy::collapsible_else_if", "`else { if … }` instead of `else if`"),
    enable("clippy::collapsible_if", "two conditions that are one"),
    enable("clippy::comparison_to_empty", "a comparison with \"\" instead of `is_empty`"),
    enable("clippy::duration_subsec", "a conversion that `Duration` has"),
    enable("clippy::explicit_counter_loop", "a counter instead of `enumerate`"),
    enable("clippy::explicit_into_iter_loop", "`.into_iter()` that `for` adds"),
    enable("clippy::explicit_iter_loop", "`.iter()` where `&` does"),
    enable("clippy::for_kv_map", "half of each pair instead of `keys` or `values`"),
    enable("clippy::identity_op", "an operation that changes nothing"),
    enable("clippy::int_plus_one", "`a >= b + 1` instead of `a > b`"),
    enable("clippy::iter_nth_zero", "`nth(0)` instead of `next`"),
    enable("clippy::len_zero", "`len() == 0` instead of `is_empty`"),
    enable("clippy::let_and_return", "a variable that is returned at once"),
    enable("clippy::let_unit_value", "a variable that holds nothing"),
    enable("clippy::manual_filter_map", "`filter` and `map` instead of `filter_map`"),
    enable("clippy::manual_find", "a loop that looks for something instead of `find`"),
    enable("clippy::manual_flatten", "a loop over what is there instead of `flatten`"),
    enable("clippy::manual_let_else", "a match that gives up instead of `let … else`"),
    enable("clippy::manual_map", "a match that maps instead of `map`"),
    enable("clippy::manual_memcpy", "a loop that copies instead of `copy_from_slice`"),
    enable("clippy::manual_range_contains", "two comparisons instead of `contains`"),
    enable("clippy::manual_strip", "a prefix cut by its length instead of `strip_prefix`"),
    enable("clippy::manual_swap", "three assignments instead of `swap`"),
    enable(
        "clippy::manual_unwrap_or_default",
        "a match with a default instead of `unwrap_or_default`",
    ),
    enable("clippy::map_clone", "`map(clone)` instead of `cloned`"),
    enable("clippy::map_entry", "a map that is asked twice instead of `entry`"),
    enable(
        "clippy::match_like_matches_macro",
        "a match that gives a truth value instead of `matches!`",
    ),
    enable("clippy::match_ref_pats", "a match with `&` in each arm"),
    enable("clippy::needless_bool", "`if x { true } else { false }` instead of `x`"),
    enable("clippy::needless_borrow", "a reference that the compiler adds"),
    enable("clippy::needless_lifetimes", "a lifetime that the compiler knows"),
    enable("clippy::needless_range_loop", "a loop over indices instead of elements"),
    enable("clippy::needless_return", "`return` at the end of a function"),
    enable("clippy::neg_multiply", "a product with -1"),
    enable("clippy::op_ref", "references made only to be compared"),
    enable("clippy::question_mark", "a match that passes errors on instead of `?`"),
    enable("clippy::redundant_clone", "a clone of what is not needed any more"),
    enable("clippy::redundant_closure", "a closure that only calls a function"),
    enable("clippy::redundant_field_names", "`x: x` instead of `x`"),
    enable("clippy::redundant_pattern_matching", "a pattern instead of `is_some` or `is_ok`"),
    enable("clippy::redundant_static_lifetimes", "`'static` where it goes without saying"),
    enable("clippy::search_is_some", "`find(…).is_some()` instead of `any`"),
    enable("clippy::semicolon_if_nothing_returned", "a statement without its semicolon"),
    enable("clippy::single_match", "a match with one arm of interest instead of `if let`"),
    enable("clippy::toplevel_ref_arg", "`ref` where `&` is meant"),
    enable("clippy::unnecessary_cast", "a cast to the same type"),
    enable("clippy::unnecessary_fold", "a fold instead of `sum` or `any`"),
    enable("clippy::unnecessary_lazy_evaluations", "a closure around a constant"),
    enable("clippy::unnecessary_unwrap", "an `unwrap` after a check instead of `if let`"),
    enable("clippy::unneeded_field_pattern", "a pattern with `_` for each field instead of `..`"),
    enable("clippy::unused_unit", "a needless `-> ()`"),
    enable("clippy::useless_conversion", "a conversion into the same type"),
    enable("clippy::useless_format", "`format!` of a plain text"),
    enable("clippy::useless_vec", "a `vec!` where an array does"),
    enable("clippy::while_let_loop", "a loop that begins with a match instead of `while let`"),
    enable("clippy::while_let_on_iterator", "`while let Some(x) = it.next()` instead of `for`"),
    enable("clippy::wildcard_imports", "`use …::*`, which hides where names come from"),
    // These lints report code that is hard to read or to use.
    enable("clippy::cognitive_complexity", "a function that does too much at once"),
    enable("clippy::enum_variant_names", "variants that repeat their type's name"),
    enable("clippy::large_enum_variant", "one variant that makes all of them large"),
    enable("clippy::module_inception", "a module in a module of the same name"),
    enable("clippy::new_without_default", "`new` without arguments, but no `Default`"),
    enable("clippy::ptr_arg", "`&Vec` and `&String` as arguments instead of slices"),
    enable("clippy::should_implement_trait", "a method with the name of a trait's"),
    enable("clippy::too_many_arguments", "more than seven arguments"),
    enable("clippy::too_many_lines", "a function of more than a hundred lines"),
    enable("clippy::type_complexity", "a long type that needs a name"),
    enable("clippy::upper_case_acronyms", "`RPC` as a type's name instead of `Rpc`"),
    enable(
        "clippy::wrong_self_convention",
        "`to_`, `into_`, `as_`, `is_` that take something else",
    ),
];

/// The compiler's lints about unused code, such as those in its `unused` group. Their warnings
/// belong to `Rule::Unused`.
pub(crate) const UNUSED_LINTS: &[&str] = &[
    "dead_code",
    "map_unit_fn",
    "path_statements",
    "redundant_semicolons",
    "unreachable_code",
    "unreachable_patterns",
    "unused_allocation",
    "unused_assignments",
    "unused_attributes",
    "unused_braces",
    "unused_doc_comments",
    "unused_extern_crates",
    "unused_features",
    "unused_imports",
    "unused_labels",
    "unused_macro_rules",
    "unused_macros",
    "unused_must_use",
    "unused_mut",
    "unused_parens",
    "unused_unsafe",
    "unused_variables",
    "unused_visibilities",
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_lint_is_named_once_and_has_its_reason() {
        for (index, Lint { lint, why, .. }) in LOOKED_FOR.iter().enumerate() {
            assert!(LOOKED_FOR[..index].iter().all(|other| other.lint != *lint), "{lint} twice");
            assert!(!why.is_empty(), "{lint}");
        }
        assert!(UNUSED_LINTS.is_sorted());
    }
}
