# Linux with Rust and the grader, for macOS and Windows.
FROM rust:{{ rust_version }}
RUN rustup component add clippy rustfmt
{% if packages %}
RUN apt-get update && apt-get install -y --no-install-recommends {{ packages }}
{% endif %}
{% if install %}
RUN {{ install }}
{% endif %}
ADD toolkit.tar.gz /tmp/toolkit/
RUN cargo install --path /tmp/toolkit/grader && rm -rf /tmp/toolkit
# Compiles the suites now, so that the first `grader run` takes seconds.
RUN cd "$(mktemp -d)" && grader list
