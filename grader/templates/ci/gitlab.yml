# Grades every push. The grader comes from ci/grader.tar.gz, and is kept until that changes.
grade:
{{ setup }}
  timeout: 1 hour
  # A newer push takes the place of an older one.
  interruptible: true
  script:
{% if packages %}
    - apt-get update
    - apt-get install -y --no-install-recommends {{ packages }}
{% endif %}
{% if install %}
    - {{ install }}
{% endif %}
    - >-
      .ci-cache/toolkit/target/release/grader run --suite {{ suites | join(",") }} --count 20
      --junit junit.xml --json report.json --html report.html
  artifacts:
    when: always
    paths: [report.json, report.html]
    reports:
      junit: junit.xml
