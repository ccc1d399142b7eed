//! The suites of the labs, test by test: `cargo test`, `cargo test part1`, `cargo nextest run`.

fn main() -> std::process::ExitCode {
{% if own_suite %}
    harness::main_with(&[{{ own_library }}::LAB], {{ library }}::submission)
{% else %}
    harness::main({{ library }}::submission)
{% endif %}
}
