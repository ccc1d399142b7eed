//! Runs the test suites of the labs as individual tests. Use `cargo test`, `cargo test part1` or
//! `cargo nextest run`.

fn main() -> std::process::ExitCode {
{% if own_suite %}
    labtest::main_with(&[{{ own_library }}::LAB], {{ library }}::submission)
{% else %}
    labtest::main({{ library }}::submission)
{% endif %}
}
