# Linux with the grader and the lab's language, for macOS and Windows.
FROM {{ image }}
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates git less procps
{% if in_rust %}
# For `grader replay --debug`.
RUN apt-get update && apt-get install -y --no-install-recommends gdb
{% endif %}
COPY install.sh toolkit.tar.gz /tmp/grader/
RUN bash /tmp/grader/install.sh /opt/toolkit
RUN ln -s /opt/toolkit/target/release/grader /usr/local/bin
