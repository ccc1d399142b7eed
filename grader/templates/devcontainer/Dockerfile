# Linux with the grader and the lab's language, for macOS and Windows.
FROM {{ image }}
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates git less procps
COPY install.sh toolkit.tar.gz /tmp/grader/
# On Windows, git may have changed the script's line ends.
RUN sed -i 's/\r$//' /tmp/grader/install.sh && bash /tmp/grader/install.sh /opt/toolkit
RUN ln -s /opt/toolkit/target/release/grader /usr/local/bin
