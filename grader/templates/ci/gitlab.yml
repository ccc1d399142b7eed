# Grades every push. The grader comes from the files in ci/, and is kept until they change.
grade:
{{ setup }}
  timeout: 1 hour
  # A newer push takes the place of an older one.
  interruptible: true
  script:
    - >-
      .ci-cache/toolkit/target/release/grader run {{ options }}
      --junit junit.xml --json report.json --html report.html
  artifacts:
    when: always
    # Links these files in the merge request.
    expose_as: Reports
    paths: [report.json, report.html]
    reports:
      junit: junit.xml
