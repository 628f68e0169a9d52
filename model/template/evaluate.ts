import { type Dialect, evaluateParts } from "../../base/template/evaluator.ts";
import type { TokenBudget } from "../../base/template/lex.ts";
import { parseTemplate } from "../../base/template/parse.ts";
import { TemplateError } from "../../base/template/problem.ts";
import { limits } from "../shared/limit.ts";
import { builtins, type Functions, isTrue } from "./functions.ts";
import { createOutputTooLongError, formatValue, type Value } from "./value.ts";

/**
 * The remaining budget for one or more templates. Without limits, a short template could exhaust CPU time or memory.
 */
export interface Budget extends TokenBudget {
  steps: number;
  /** The remaining output length in characters. */
  length: number;
}

export function createBudget(): Budget {
  return { words: limits.templateTokensMax, steps: limits.templateStepsMax, length: limits.expandedLengthMax };
}

export interface EvaluationContext {
  readonly root: Value;
  /** The functions that the template can call in addition to the built-in functions. */
  readonly functions: Functions;
  readonly budget: Budget;
}

/**
 * Evaluates a template from a service spec, secret or config. `root` is the value of `.` in the template. Throws
 * TemplateError.
 */
export function evaluateTemplate(source: string, { root, functions, budget }: EvaluationContext): string {
  return evaluateParts(parseTemplate(source, budget), root, createDialect({ ...builtins, ...functions }, budget));
}

function createDialect(functions: Functions, budget: Budget): Dialect<Value> {
  const countSteps = (steps: number): void => {
    budget.steps -= steps;
    if (budget.steps >= 0) return;
    throw new TemplateError(
      `evaluation takes more than ${limits.templateStepsMax} steps: use fewer nested range loops, or shorten the template`,
    );
  };
  return {
    isTrue,
    getField,
    getEntries,
    format: formatValue,
    countSteps,
    countOutput: (length) => {
      budget.length -= length;
      if (budget.length < 0) throw createOutputTooLongError();
    },
    callMethod: (value, args) => {
      if (args.length > 0) throw new TemplateError("can't give argument to non-function");
      return value;
    },
    callFunction: (name, args) => {
      const callee = Object.hasOwn(functions, name) ? functions[name] : undefined;
      if (callee === undefined) throw new TemplateError(`function "${name}" not defined`);
      if (args.length < callee.length) throw new TemplateError(`wrong number of args for ${name}`);
      const values = args.map(({ value }) => value);
      for (const value of values) countSteps(getStringCost(value));
      const result = callee(...values);
      if (typeof result === "string" && result.length > limits.expandedLengthMax) throw createOutputTooLongError();
      countSteps(getStringCost(result));
      return result;
    },
  };
}

/** Only maps are iterable. Their keys are already sorted, which is the order that Go uses. */
function getEntries(value: Value): readonly (readonly [Value, Value])[] {
  if (!(value instanceof Map)) throw new TemplateError("range can only iterate over a map");
  return [...(value as ReadonlyMap<string, Value>)];
}

function getField(subject: Value, name: string): Value {
  if (subject instanceof Map) {
    // As in SwarmKit, accessing a missing key as a field is an error, whereas the `index` function returns "".
    const value = (subject as ReadonlyMap<string, Value>).get(name);
    if (value === undefined) throw new TemplateError(`map has no entry for key "${name}"`);
    return value;
  }
  if (typeof subject !== "object" || !Object.hasOwn(subject, name)) {
    throw new TemplateError(`can't evaluate field ${name}: no such field is available to tasks`);
  }
  // The cast is safe because every object that is not a map is a struct.
  return (subject as Readonly<Record<string, Value>>)[name];
}

/**
 * Returns the number of extra evaluation steps that a long string costs. These steps are deducted from the budget
 * whenever a function receives or returns the string.
 */
function getStringCost(value: Value): number {
  return typeof value === "string" ? value.length / 128 : 0;
}
