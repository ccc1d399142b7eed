// Usage: node github.mjs WORKFLOW ACTION STORE
//
// Runs the jobs of a GitHub workflow in the current folder, one after the other, and prints the
// result of each. Exits with 1 if a job fails.
//
// GitHub's own actions have stand-ins, which keep the cache, the artifacts and the summaries in the
// folder STORE. Any other action is taken from the folder ACTION. The caller sets the variable
// GITHUB_SERVER_URL to a server on this machine.

import assert from "node:assert";
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import os from "node:os";
import path from "node:path";
import YAML from "yaml";

import { interpolate, interpolateAll, isMet, resolve } from "./expressions.mjs";

const [workflowFile, actionFolder, store] = process.argv.slice(2).map((file) => path.resolve(file));
const [cache, artifacts, summaries] = ["cache", "artifacts", "summaries"].map((name) => {
  return path.join(store, name);
});
const read = (file) => fs.readFileSync(file, "utf8");

/** The stand-ins for GitHub's actions. Each takes the step's inputs, and returns its outputs. */
const STAND_INS = {
  "actions/checkout": () => ({}),
  "actions/cache/restore": (inputs) => {
    const entry = path.join(cache, inputs.key);
    if (!fs.existsSync(entry)) return {};
    fs.cpSync(entry, inputs.path, { recursive: true });
    return { "cache-hit": "true" };
  },
  "actions/cache/save": (inputs) => {
    fs.cpSync(inputs.path, path.join(cache, inputs.key), { recursive: true });
    return {};
  },
  "actions/upload-artifact": (inputs) => {
    if (!fs.existsSync(inputs.path)) return {};
    const name = inputs.archive === "false" ? path.basename(inputs.path) : `${inputs.name}.zip`;
    // GitHub refuses a second artifact with the same name.
    fs.copyFileSync(inputs.path, path.join(artifacts, name), fs.constants.COPYFILE_EXCL);
    return { "artifact-url": `${process.env.GITHUB_SERVER_URL}/artifacts/${name}` };
  },
};

/** Reads the `name=value` lines that a step has written to `file`. */
function assignments(file) {
  const lines = read(file).split("\n").filter(Boolean);
  return Object.fromEntries(lines.map((line) => line.match(/^([^=]+)=(.*)$/).slice(1)));
}

function runScript(script, shell, variables, job) {
  const files = { GITHUB_OUTPUT: "output", GITHUB_ENV: "env", GITHUB_PATH: "path" };
  for (const [variable, name] of Object.entries(files)) {
    files[variable] = path.join(job.env.RUNNER_TEMP, name);
    fs.writeFileSync(files[variable], "");
  }
  const options = shell === "bash" ? ["-eo", "pipefail"] : ["-e"];
  const { status } = spawnSync("bash", [...options, "-c", script], {
    env: { ...job.env, ...variables, ...files },
    stdio: ["ignore", "inherit", "inherit"],
  });
  Object.assign(job.env, assignments(files.GITHUB_ENV));
  job.env.PATH = read(files.GITHUB_PATH).replaceAll("\n", ":") + job.env.PATH;
  if (status !== 0) console.log(`Process completed with exit code ${status}.`);
  return { succeeded: status === 0, outputs: assignments(files.GITHUB_OUTPUT) };
}

function runCompositeAction(name, inputs, variables, job) {
  const action = YAML.parse(read(path.join(actionFolder, "action.yml")));
  // GitHub only warns about an unknown input.
  for (const input of Object.keys(inputs)) assert(input in action.inputs, `no input ${input}`);
  const contexts = {
    inputs,
    github: { action_repository: name.startsWith("./") ? "" : name },
    runner: { temp: job.env.RUNNER_TEMP },
  };
  const withPath = { ...variables, GITHUB_ACTION_PATH: actionFolder };
  return { succeeded: runSteps(action.runs.steps, contexts, withPath, job).succeeded, outputs: {} };
}

function runStep(step, contexts, outerVariables, job) {
  const variables = { ...outerVariables, ...interpolateAll(step.env, contexts) };
  if (step.run) return runScript(interpolate(step.run, contexts), step.shell, variables, job);
  const [name] = step.uses.split("@");
  const inputs = interpolateAll(step.with, contexts);
  if (name.startsWith("actions/")) return { succeeded: true, outputs: STAND_INS[name](inputs) };
  return runCompositeAction(name, inputs, variables, job);
}

function runSteps(steps, outerContexts, variables, job) {
  const contexts = { ...outerContexts, steps: {} };
  let succeeded = true;
  for (const step of steps) {
    if (!isMet(step.if, contexts, succeeded)) continue;
    console.log(`-- ${step.name ?? step.uses ?? step.run}`);
    const result = runStep(step, contexts, variables, job);
    succeeded &&= result.succeeded;
    const outcome = result.succeeded ? "success" : "failure";
    if (step.id) contexts.steps[step.id] = { outcome, outputs: result.outputs };
  }
  return { succeeded, contexts };
}

/** Runs one job on a new runner, and returns the job's outputs, or `null` if the job fails. */
function runJob(name, definition, outerContexts) {
  using temp = fs.mkdtempDisposableSync(path.join(os.tmpdir(), "runner-"));
  const env = {
    ...process.env,
    ...interpolateAll(definition.env, outerContexts),
    CI: "true",
    GITHUB_ACTIONS: "true",
    GITHUB_STEP_SUMMARY: path.join(summaries, `${name.replaceAll("/", "_")}.md`),
    GITHUB_WORKSPACE: process.cwd(),
    RUNNER_TEMP: temp.path,
  };
  const { succeeded, contexts } = runSteps(definition.steps, outerContexts, {}, { env });
  console.log(`== ${name}: ${succeeded ? "success" : "failure"}`);
  if (!succeeded) process.exitCode = 1;
  return succeeded ? interpolateAll(definition.outputs, contexts) : null;
}

/** Returns all combinations of the values in `matrix`. */
function combinations(matrix, contexts) {
  let rows = [{}];
  for (const [key, values] of Object.entries(matrix ?? {})) {
    const extend = (row) => resolve(values, contexts).map((value) => ({ ...row, [key]: value }));
    rows = rows.flatMap(extend);
  }
  return rows;
}

// Only the cache outlives a workflow run.
for (const folder of [artifacts, summaries]) {
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
}
const needs = {};
for (const [id, definition] of Object.entries(YAML.parse(read(workflowFile)).jobs)) {
  if ([definition.needs ?? []].flat().some((needed) => !needs[needed])) continue;
  for (const matrix of combinations(definition.strategy?.matrix, { needs })) {
    const values = Object.values(matrix).join(", ");
    const name = values ? `${id} (${values})` : id;
    const outputs = runJob(name, definition, { needs, matrix, vars: process.env });
    if (outputs) needs[id] = { outputs };
    else if (definition.strategy?.["fail-fast"] !== false) break;
  }
}
