import { type Dialect, evaluateParts } from "../../base/template/evaluator.ts";
import { type Part, type Pipe, parseTemplate } from "../../base/template/parse.ts";
import { TemplateError } from "../../base/template/problem.ts";
import { CliError } from "../../client/error.ts";
import { callTemplateFunction, isStringFunction } from "./functions.ts";
import { formatGoValue, isTrue, mapStrings } from "./value.ts";

type Sanitizer = (text: string) => string;

interface Options {
  /** If true, an unknown top-level field is an error, as in the docker CLI's list commands. */
  readonly strict?: boolean;
  /** Sanitizes each string from `data` before it is written to the output. The template's own text is not sanitized. */
  readonly sanitize?: Sanitizer | undefined;
}

/** The work limit for one template, in characters of output. */
const maxCost = 100_000_000;
const costPerStep = 100;

/** Renders a `--format` template with `data`. */
export function render(source: string, data: unknown, options: Options = {}): string {
  return createRenderer(source, options)(data);
}

/** Parses a template once, for rendering the rows of a list. */
export function createRenderer(source: string, { strict = false, sanitize }: Options): (data: unknown) => string {
  const parts = parse(source);
  return (data) => {
    try {
      return evaluateParts(parts, strict ? rejectUnknownFields(data) : data, createDialect(sanitize));
    } catch (error) {
      throw error instanceof TemplateError ? new CliError(`template: ${error.message}`, 64) : error;
    }
  };
}

function parse(source: string): readonly Part[] {
  try {
    return parseTemplate(source);
  } catch (error) {
    throw error instanceof TemplateError ? new CliError(`template parsing error: ${error.message}`, 64) : error;
  }
}

function createDialect(sanitize: Sanitizer | undefined): Dialect<unknown> {
  let cost = 0;
  const addCost = (characters: number): void => {
    cost += characters;
    if (cost > maxCost) throw new TemplateError("the output is too large: nest fewer ranges, or shorten the template");
  };
  return {
    isTrue,
    getField,
    getEntries,
    callMethod,
    countSteps: (steps) => addCost(steps * costPerStep),
    countOutput: addCost,
    format: (value, pipe) => formatGoValue(isGeneratedText(pipe) ? value : mapStrings(value, sanitize)),
    callFunction: (name, args) => {
      // For a string function, sanitize the arguments instead of the result. Sanitizing the result would also escape
      // the newlines and tabs that the function itself adds.
      const values = args.map(({ value, isLiteral }) =>
        isLiteral || !isStringFunction(name) ? value : mapStrings(value, sanitize),
      );
      const result = callTemplateFunction(name, values);
      addCost(costPerStep + (typeof result === "string" ? result.length : 0));
      return result;
    },
  };
}

/**
 * Returns true if a pipeline ends in a literal or a string function. The result of such a pipeline is generated text
 * instead of raw data.
 */
function isGeneratedText({ commands }: Pipe): boolean {
  const head = commands.at(-1)?.[0];
  return head?.kind === "literal" || (head?.kind === "call" && (isStringFunction(head.name) || head.name === "json"));
}

function getEntries(value: unknown): readonly (readonly [unknown, unknown])[] {
  if (!isTrue(value)) return [];
  if (Array.isArray(value)) return value.map((item: unknown, index) => [index, item]);
  if (typeof value === "object" && value !== null) {
    return Object.entries(value).sort(([left], [right]) => (left < right ? -1 : 1));
  }
  throw new TemplateError(`range can't iterate over ${formatGoValue(value)}`);
}

function getField(value: unknown, name: string): unknown {
  if (value === null || value === undefined) return undefined;
  if (typeof value !== "object") throw new TemplateError(`can't evaluate field ${name} in ${formatGoValue(value)}`);
  return Reflect.get(value, name);
}

/** Calls the value if it is a method. Some fields of a table row are methods, such as `{{.Label "key"}}`. */
function callMethod(value: unknown, args: readonly unknown[]): unknown {
  if (typeof value === "function") return Reflect.apply(value, undefined, args);
  if (args.length > 0) throw new TemplateError("a field takes no arguments");
  return value;
}

function rejectUnknownFields(data: unknown): unknown {
  if (typeof data !== "object" || data === null) return data;
  return new Proxy(data, {
    get: (target, name): unknown => {
      if (typeof name === "symbol" || name === "toJSON" || Object.hasOwn(target, name))
        return Reflect.get(target, name);
      throw new TemplateError(`unknown field .${name}; available fields: ${Object.keys(target).join(", ")}`);
    },
  });
}
