  image: {{ image }}
  variables:
    CARGO_HOME: $CI_PROJECT_DIR/.ci-cache/cargo
  cache:
    key:
      files: [ci/grader.tar.gz, {{ script }}]
    paths: [.ci-cache]
    # Also when tests fail.
    when: always
  before_script:
    - bash {{ script }} "$CI_PROJECT_DIR/.ci-cache/toolkit"
