// Evaluates the `${{ … }}` expressions of a workflow, with GitHub's own library.

import { Evaluator, Lexer, Parser, data } from "@actions/expressions";
import { truthy } from "@actions/expressions/result";

const EXPRESSION = /\$\{\{(.*?)\}\}/g;

function evaluate(source, contexts, succeeded = true) {
  const statuses = { always: true, cancelled: false, success: succeeded, failure: !succeeded };
  const functions = Object.entries(statuses).map(([name, value]) => {
    return { name, minArgs: 0, maxArgs: 0, call: () => new data.BooleanData(value) };
  });
  const tokens = new Lexer(source).lex().tokens;
  const expression = new Parser(tokens, Object.keys(contexts), functions).parse();
  const values = JSON.parse(JSON.stringify(contexts), data.reviver);
  const byName = new Map(functions.map((status) => [status.name, status]));
  return new Evaluator(expression, values, byName).evaluate();
}

/** Returns `value` as text, with each expression replaced by its result. */
export function interpolate(value, contexts) {
  const result = (_, source) => evaluate(source, contexts).coerceString();
  return String(value ?? "").replaceAll(EXPRESSION, result);
}

/** Applies `interpolate` to each value of `table`. */
export function interpolateAll(table, contexts) {
  const entries = Object.entries(table ?? {});
  return Object.fromEntries(entries.map(([key, value]) => [key, interpolate(value, contexts)]));
}

/** Returns the result of `value` if it is an expression, such as the list of a matrix. */
export function resolve(value, contexts) {
  if (typeof value !== "string") return value;
  const result = evaluate(value.replace(EXPRESSION, "$1"), contexts);
  return JSON.parse(JSON.stringify(result, data.replacer));
}

/** Returns whether a step with this `if` runs. Without a status function, it needs `success()`. */
export function isMet(condition, contexts, succeeded) {
  const source = (condition ?? "success()").replace(EXPRESSION, "$1");
  const hasStatus = /\b(always|cancelled|success|failure)\(/.test(source);
  return (hasStatus || succeeded) && truthy(evaluate(source, contexts, succeeded));
}
