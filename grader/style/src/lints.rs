//! Lists the lints that the `style` suite enables. They cover established Rust style, and mistakes
//! that are likely in lab solutions.
//!
//! Clippy's lints are listed individually instead of by group, so that a new toolchain does not
//! change a submission's score. The compiler's default warnings are reported too. An `allow` or
//! `expect` attribute is itself reported if it does not specify a reason.

/// A lint, or a group of compiler lints, that the `style` suite enables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Lint {
    /// The name of the lint, such as `clippy::needless_return`.
    pub(crate) name: &'static str,
    /// The reason why the lint is enabled.
    pub(crate) why: &'static str,
    /// Whether the lint is reported even if an attribute allows it.
    pub(crate) even_if_allowed: bool,
}

const fn enable(name: &'static str, why: &'static str) -> Lint {
    Lint { name, why, even_if_allowed: false }
}

/// All enabled lints, in the order in which they are passed to the compiler.
pub(crate) const ENABLED_LINTS: &[Lint] = &[
    // Compiler lints that are enabled in addition to the default warnings.
    enable("missing_docs", "every public item should have a documentation comment"),
    enable("unused", "unused code distracts the reader, and an ignored result can hide an error"),
    enable(
        "nonstandard_style",
        "Rust's naming conventions show whether a name is a type, a constant or a variable",
    ),
    // This lint reports attributes that suppress a lint without giving a reason.
    Lint {
        name: "clippy::allow_attributes_without_reason",
        why: "an attribute that disables a lint should give a reason",
        even_if_allowed: true,
    },
    // These lints report code that is probably a mistake.
    enable(
        "clippy::absurd_extreme_comparisons",
        "a comparison with a type's minimum or maximum value is always true or always false",
    ),
    enable("clippy::almost_swapped", "`a = b; b = a;` does not swap the two variables"),
    enable(
        "clippy::arc_with_non_send_sync",
        "an `Arc` contains a value that cannot be shared between threads",
    ),
    enable(
        "clippy::await_holding_lock",
        "a lock is held across an `await`, so other tasks can block on the lock",
    ),
    enable("clippy::bad_bit_mask", "a bit mask makes a comparison always true or always false"),
    enable("clippy::cmp_owned", "an owned copy of a value is created only for a comparison"),
    enable(
        "clippy::derive_ord_xor_partial_ord",
        "a derived `Ord` and a manual `PartialOrd` may order values differently",
    ),
    enable(
        "clippy::derived_hash_with_manual_eq",
        "a derived `Hash` and a manual `PartialEq` may give equal values different hashes",
    ),
    enable("clippy::drop_non_drop", "calling `drop` on a value without a destructor has no effect"),
    enable("clippy::empty_loop", "a `loop` with an empty body wastes CPU time"),
    enable("clippy::eq_op", "both operands of an operator are the same expression"),
    enable("clippy::erasing_op", "an operation such as `x * 0` always returns 0"),
    enable("clippy::exit", "a library should not call `process::exit`"),
    enable(
        "clippy::float_cmp",
        "comparing floating-point numbers with `==` is unreliable because of rounding",
    ),
    enable(
        "clippy::if_same_then_else",
        "the `if` branch and the `else` branch contain the same code",
    ),
    enable("clippy::ifs_same_cond", "an `else if` repeats an earlier condition"),
    enable(
        "clippy::implicit_saturating_sub",
        "`saturating_sub` is simpler than a manual check before a subtraction",
    ),
    enable(
        "clippy::infallible_destructuring_match",
        "a `let` is simpler than a `match` with a single arm",
    ),
    enable("clippy::infinite_iter", "the code consumes an infinite iterator, so it never finishes"),
    enable(
        "clippy::iter_next_loop",
        "a `for` loop over `iter.next()` visits only the first element",
    ),
    enable("clippy::let_underscore_lock", "`let _ = mutex.lock()` releases the lock immediately"),
    enable(
        "clippy::mem_replace_with_default",
        "`mem::take` is simpler than `mem::replace` with a default value",
    ),
    enable(
        "clippy::min_max",
        "the bounds of `min` and `max` are swapped, so the result is constant",
    ),
    enable(
        "clippy::mut_mutex_lock",
        "locking is unnecessary with a `&mut Mutex`, because `get_mut` gives direct access",
    ),
    enable(
        "clippy::mutable_key_type",
        "a map key with interior mutability can change while it is in the map",
    ),
    enable(
        "clippy::mutex_atomic",
        "an atomic is simpler than a `Mutex` around a single value such as a `bool`",
    ),
    enable("clippy::never_loop", "a loop always exits during its first iteration"),
    enable("clippy::nonminimal_bool", "a boolean expression can be simplified"),
    enable(
        "clippy::option_env_unwrap",
        "`option_env!(…).unwrap()` panics at run time if the variable was not set at build time",
    ),
    enable("clippy::out_of_bounds_indexing", "a constant index is always out of bounds"),
    enable(
        "clippy::overly_complex_bool_expr",
        "a part of a boolean expression has no effect on the result",
    ),
    enable(
        "clippy::print_stderr",
        "a library should log with `tracing` instead of printing to stderr",
    ),
    enable(
        "clippy::print_stdout",
        "a library should log with `tracing` instead of printing to stdout",
    ),
    enable("clippy::range_plus_one", "`a..=b` is clearer than `a..b + 1`"),
    enable(
        "clippy::rc_mutex",
        "a `Mutex` inside an `Rc` is useless, because an `Rc` cannot be shared between threads",
    ),
    enable(
        "clippy::reversed_empty_ranges",
        "a range is empty because its start is greater than its end",
    ),
    enable(
        "clippy::same_functions_in_if_condition",
        "an `else if` repeats the function call of an earlier condition",
    ),
    enable("clippy::self_assignment", "assigning a variable to itself has no effect"),
    enable(
        "clippy::suspicious_arithmetic_impl",
        "the implementation of an operator uses a different operator, such as `-` in `Add`",
    ),
    enable("clippy::suspicious_assignment_formatting", "`=-` may be a typo for `-=`"),
    enable(
        "clippy::suspicious_else_formatting",
        "the formatting suggests that an `else` is missing or misplaced",
    ),
    enable(
        "clippy::suspicious_unary_op_formatting",
        "spacing such as `a &&! b` makes two operators look like a single operator",
    ),
    enable(
        "clippy::unused_io_amount",
        "the code ignores the byte count of a `read` or `write`, which may be incomplete",
    ),
    enable(
        "clippy::while_immutable_condition",
        "the condition of a `while` loop never changes, so the loop may never end",
    ),
    enable(
        "clippy::zombie_processes",
        "the code spawns a child process but never calls `wait` on it",
    ),
    // These lints report code that has a simpler form.
    enable("clippy::assign_op_pattern", "`a += b` is simpler than `a = a + b`"),
    enable("clippy::blocks_in_conditions", "a block inside a condition is hard to read"),
    enable("clippy::bool_assert_comparison", "`assert!(x)` is simpler than `assert_eq!(x, true)`"),
    enable("clippy::bool_comparison", "`x` is simpler than `x == true`"),
    enable("clippy::clone_on_copy", "calling `clone` on a `Copy` type is unnecessary"),
    enable("clippy::collapsible_else_if", "`else if` is simpler than `else { if … }`"),
    enable("clippy::collapsible_if", "two nested `if` statements can be combined with `&&`"),
    enable("clippy::comparison_to_empty", "`is_empty` is clearer than a comparison with \"\""),
    enable(
        "clippy::duration_subsec",
        "`subsec_millis` or `subsec_micros` is clearer than a manual division",
    ),
    enable("clippy::explicit_counter_loop", "`enumerate` is simpler than a manual loop counter"),
    enable("clippy::explicit_into_iter_loop", "`.into_iter()` is unnecessary in a `for` loop"),
    enable(
        "clippy::explicit_iter_loop",
        "`for x in &items` is simpler than `for x in items.iter()`",
    ),
    enable(
        "clippy::for_kv_map",
        "a loop that needs only the keys or the values of a map should use `keys` or `values`",
    ),
    enable("clippy::identity_op", "an operation such as `x + 0` has no effect"),
    enable("clippy::int_plus_one", "`a > b` is simpler than `a >= b + 1`"),
    enable("clippy::iter_nth_zero", "`next()` is simpler than `nth(0)`"),
    enable("clippy::len_zero", "`is_empty()` is clearer than `len() == 0`"),
    enable("clippy::let_and_return", "a variable is unnecessary if the next line only returns it"),
    enable("clippy::let_unit_value", "storing the unit value `()` in a variable is unnecessary"),
    enable("clippy::manual_filter_map", "`filter_map` is simpler than `filter` followed by `map`"),
    enable("clippy::manual_find", "`find` is simpler than a manual search loop"),
    enable(
        "clippy::manual_flatten",
        "`flatten` is simpler than a loop that skips `None` or `Err` values",
    ),
    enable("clippy::manual_let_else", "`let … else` is simpler than a `match` that returns early"),
    enable("clippy::manual_map", "`Option::map` is simpler than the equivalent `match`"),
    enable(
        "clippy::manual_memcpy",
        "`copy_from_slice` is simpler than a loop that copies elements",
    ),
    enable(
        "clippy::manual_range_contains",
        "`(a..b).contains(&x)` is clearer than two comparisons",
    ),
    enable(
        "clippy::manual_strip",
        "`strip_prefix` is simpler than `starts_with` followed by slicing",
    ),
    enable("clippy::manual_swap", "`swap` is simpler than three assignments"),
    enable(
        "clippy::manual_unwrap_or_default",
        "`unwrap_or_default` is simpler than the equivalent `match`",
    ),
    enable("clippy::map_clone", "`cloned()` is simpler than `map(|x| x.clone())`"),
    enable(
        "clippy::map_entry",
        "`entry` avoids the double lookup of `contains_key` followed by `insert`",
    ),
    enable(
        "clippy::match_like_matches_macro",
        "`matches!` is simpler than a `match` that returns `true` or `false`",
    ),
    enable(
        "clippy::match_ref_pats",
        "dereferencing the matched value once is simpler than `&` in every `match` arm",
    ),
    enable("clippy::needless_bool", "`x` is simpler than `if x { true } else { false }`"),
    enable(
        "clippy::needless_borrow",
        "an `&` is unnecessary if the compiler immediately dereferences it",
    ),
    enable(
        "clippy::needless_lifetimes",
        "a lifetime annotation is unnecessary if the compiler can infer it",
    ),
    enable(
        "clippy::needless_range_loop",
        "a loop over the elements is simpler than a loop over their indices",
    ),
    enable("clippy::needless_return", "`return` is unnecessary at the end of a function"),
    enable("clippy::neg_multiply", "`-x` is simpler than `x * -1`"),
    enable("clippy::op_ref", "`a == b` is simpler than `&a == &b`"),
    enable(
        "clippy::question_mark",
        "the `?` operator is simpler than a manual early return of `None` or an error",
    ),
    enable(
        "clippy::redundant_clone",
        "a clone is unnecessary if the original value is never used again",
    ),
    enable(
        "clippy::redundant_closure",
        "passing `f` directly is simpler than the closure `|x| f(x)`",
    ),
    enable("clippy::redundant_field_names", "`Point { x }` is simpler than `Point { x: x }`"),
    enable(
        "clippy::redundant_pattern_matching",
        "`is_some` or `is_ok` is simpler than a pattern that ignores the value",
    ),
    enable(
        "clippy::redundant_static_lifetimes",
        "`'static` is unnecessary in the type of a `const` or `static`",
    ),
    enable("clippy::search_is_some", "`any(…)` is simpler than `find(…).is_some()`"),
    enable(
        "clippy::semicolon_if_nothing_returned",
        "the last statement of a block should end with a semicolon if it returns nothing",
    ),
    enable(
        "clippy::single_match",
        "`if let` is simpler than a `match` in which only one arm does something",
    ),
    enable("clippy::toplevel_ref_arg", "`let x = &y` is clearer than `let ref x = y`"),
    enable("clippy::unnecessary_cast", "casting a value to its own type is unnecessary"),
    enable(
        "clippy::unnecessary_fold",
        "a method such as `sum` or `any` is simpler than the equivalent `fold`",
    ),
    enable(
        "clippy::unnecessary_lazy_evaluations",
        "a closure is unnecessary for a constant value, as in `unwrap_or_else(|| 0)`",
    ),
    enable("clippy::unnecessary_unwrap", "`if let` is simpler than `is_some` followed by `unwrap`"),
    enable(
        "clippy::unneeded_field_pattern",
        "in a struct pattern, `..` is simpler than `_` for each ignored field",
    ),
    enable("clippy::unused_unit", "the return type `-> ()` is unnecessary"),
    enable("clippy::useless_conversion", "converting a value to its own type is unnecessary"),
    enable("clippy::useless_format", "`format!` is unnecessary for a string without formatting"),
    enable("clippy::useless_vec", "`vec!` allocates unnecessarily if an array is enough"),
    enable(
        "clippy::while_let_loop",
        "`while let` is simpler than a `loop` that starts with a `match` and a `break`",
    ),
    enable(
        "clippy::while_let_on_iterator",
        "a `for` loop is simpler than `while let Some(x) = iter.next()`",
    ),
    enable(
        "clippy::wildcard_imports",
        "a wildcard import (`use …::*`) hides where each name comes from",
    ),
    // These lints report code that is hard to read or to use.
    enable(
        "clippy::cognitive_complexity",
        "a function with too many branches is hard to understand",
    ),
    enable(
        "clippy::enum_variant_names",
        "the names of an enum's variants should not repeat the name of the enum",
    ),
    enable(
        "clippy::large_enum_variant",
        "one large enum variant makes every value of the enum large",
    ),
    enable(
        "clippy::module_inception",
        "a module should not have the same name as its parent module",
    ),
    enable(
        "clippy::new_without_default",
        "a type whose `new` takes no arguments should also implement `Default`",
    ),
    enable(
        "clippy::ptr_arg",
        "a parameter should have the type `&[T]` or `&str` instead of `&Vec<T>` or `&String`",
    ),
    enable(
        "clippy::should_implement_trait",
        "a method has the same name as a standard trait method, but the type does not implement \
         that trait",
    ),
    enable("clippy::too_many_arguments", "a function should have at most seven parameters"),
    enable("clippy::too_many_lines", "a function should have at most 100 lines"),
    enable("clippy::type_complexity", "a very complex type is easier to read with a type alias"),
    enable(
        "clippy::upper_case_acronyms",
        "an acronym in a type name should be written as `Rpc`, not `RPC`",
    ),
    enable(
        "clippy::wrong_self_convention",
        "a method named `to_*`, `into_*`, `as_*` or `is_*` should take `self` in the conventional \
         way",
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
    fn each_lint_is_listed_once_with_a_reason() {
        for (index, Lint { name, why, .. }) in ENABLED_LINTS.iter().enumerate() {
            assert!(ENABLED_LINTS[..index].iter().all(|other| other.name != *name), "{name} twice");
            assert!(!why.is_empty(), "{name}");
        }
        assert!(UNUSED_LINTS.is_sorted());
    }
}
