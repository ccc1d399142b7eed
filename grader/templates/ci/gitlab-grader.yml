  image: rust:{{ rust_version }}
  variables:
    CARGO_HOME: $CI_PROJECT_DIR/.ci-cache/cargo
  cache:
    key:
      files: [ci/grader.tar.gz]
    paths: [.ci-cache]
    # Also when tests fail.
    when: always
  before_script:
    - mkdir -p .ci-cache/toolkit
    - tar xzf ci/grader.tar.gz -C .ci-cache/toolkit
    - >-
      test -x .ci-cache/toolkit/target/release/grader ||
      bash .ci-cache/toolkit/grader/build/all.sh {{ part }}
