{% macro container(cores) %}
image: grader
# The image holds the submissions. A node would otherwise reuse an older image with the same tag.
imagePullPolicy: Always
env:
  # As many as `completions` of the job.
  - {name: SHARDS, value: "{{ shards }}"}
  - {name: PARTS, value: /parts}
volumeMounts:
  - {name: parts, mountPath: /parts}
resources:
  # Each core makes a run at a time, and no run may take more than 2 GiB.
  requests: {cpu: "{{ cores }}", memory: {{ 2 * cores }}Gi}
  limits: {cpu: "{{ cores }}", memory: {{ 2 * cores }}Gi}
# The sandbox gives each run a user id of its own. For that, it starts as root, with these
# rights.
securityContext:
  runAsUser: 0
  allowPrivilegeEscalation: false
  capabilities:
    drop: [ALL]
    add: [CHOWN, DAC_OVERRIDE, FOWNER, KILL, SETGID, SETUID]
  seccompProfile: {type: RuntimeDefault}
{% endmacro %}
