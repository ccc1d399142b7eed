//! The names that a Rust source can spell. `audit::every_name_is_spelled` includes this file.

/// The string literals of `source` without spaces, and what its `concat!`s can make of one of them.
/// They are in lower case, one a line. Other text may be among them.
pub(super) fn of(source: &str) -> String {
    let joined = |code: &str| code.split('"').skip(1).step_by(2).collect::<String>();
    let calls = source.split("concat!(").skip(1).filter_map(|rest| rest.split(')').next());
    let mut all = String::new();
    for arguments in calls.chain([""]) {
        let (before, after) = arguments.split_once('$').unwrap_or((arguments, ""));
        let (prefix, suffix) = (joined(before), joined(after));
        let literals = source.split('"').filter(|it| !it.contains(char::is_whitespace));
        all.extend(literals.flat_map(|literal| [&prefix, literal, &suffix, "\n"]));
    }
    all.to_lowercase()
}
