//! The suites of the labs, test by test: `cargo test`, `cargo test part1`, `cargo nextest run`.

fn main() -> std::process::ExitCode {
{% if own_suite %}
    labtest::main_with(&[{{ own_library }}::LAB], {{ library }}::submission)
{% else %}
    labtest::main({{ library }}::submission)
{% endif %}
}
