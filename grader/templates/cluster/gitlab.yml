# Shares the runs among several machines. To start it, choose "New pipeline" under "Build". If a
# shard is lost, choose "Retry" there.
workflow:
  rules:
    # Not for every push.
    - if: $CI_PIPELINE_SOURCE =~ /^(web|api|schedule|trigger)$/
.grader:
{{ setup }}
  timeout: {{ minutes }} minutes
shard:
  extends: .grader
  parallel: {{ shards }}
  # Tests that fail are no failure here.
  script:
    - |
      {{ grader }} {{ command }} \
        {{ option }} "part-$CI_NODE_INDEX{{ suffix }}" --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL"
  # No list of reasons, because their names differ between versions of GitLab.
  retry: 2
  artifacts:
    # Also when the shard ended early.
    when: always
    paths: [part-*]
merge:
  extends: .grader
  stage: deploy
  # Also when a shard is lost: it says which.
  when: always
  script:
    - |
{% if joins %}
      {{ grader }} {{ command }} --merge part-*{{ suffix }} {{ outputs }}
{% else %}
      {{ grader }} merge part-*.jsonl {{ outputs }}
{% endif %}
  artifacts:
    when: always
    paths: {{ paths }}
