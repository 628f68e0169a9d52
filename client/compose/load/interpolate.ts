import type { VariableState } from "../../../model/labels/variables.ts";
import { truncate } from "../../text/table.ts";
import { attempt, childLocation, fail, type SourceLocation, type Variables, warn } from "../source-location.ts";
import { consumeBudget, type ParseBudget } from "./parse-budget.ts";
import { recordVariable } from "./variable-uses.ts";

/** Interpolates ${VARIABLES} in every nested string. Keys are not interpolated. */
export function interpolate(value: unknown, location: SourceLocation): unknown {
  if (typeof value === "string") {
    warnAboutWorkingDirectory(value, location);
    return (
      attempt(location, () => expandVariables(value, location.source.variables, createReporter(location))) ?? value
    );
  }
  if (Array.isArray(value)) return value.map((item, index) => interpolate(item, childLocation(location, index)));
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).map(([key, item]) => [key, interpolate(item, childLocation(location, key))]);
  return Object.fromEntries(entries) as unknown;
}

/** After interpolation, a bind mount of $PWD looks like an absolute path on the nodes. */
function warnAboutWorkingDirectory(text: string, location: SourceLocation): void {
  const [section, , key] = location.path;
  if (section === "services" && key === "volumes" && /^\$\{?PWD\b/.test(text))
    warn(location, '$PWD is a path on this computer, but the nodes will mount it: write "." instead to upload files');
}

const unsetVariableText = "variable is not set. Defaulting to a blank string.";

export function isUnsetVariableWarning(warning: string): boolean {
  return warning.includes(unsetVariableText);
}

/** Receives interpolation errors and warnings. */
interface InterpolationReporter {
  readonly fail: (message: string) => never;
  readonly warn: (message: string) => void;
  readonly use?: (name: string, state: VariableState) => void;
  readonly budget: ParseBudget;
}

/** The maximum nesting depth of default values. */
const maxDepth = 20;

function createReporter(location: SourceLocation): InterpolationReporter {
  return {
    fail: (message) => fail(location, message),
    warn: (message) => warn(location, message),
    use: (name, state) => recordVariable(location, name, state),
    budget: location.source.budget,
  };
}

/**
 * Expands $V ${V} ${V:-d} ${V-d} ${V:?e} ${V?e} ${V:+a} ${V+a}, and $$ for a literal dollar sign. Defaults may contain
 * variables.
 */
export function expandVariables(text: string, variables: Variables, report: InterpolationReporter, depth = 0): string {
  if (depth > maxDepth) report.fail(`variables are nested more than ${maxDepth} levels deep`);
  let result = "";
  let at = 0;
  while (at < text.length) {
    const dollarIndex = text.indexOf("$", at);
    if (dollarIndex < 0) return result + text.slice(at);
    result += text.slice(at, dollarIndex);
    const token = readToken(text, dollarIndex, report);
    const value = token.kind === "dollar" ? "$" : resolveVariable(token, variables, { report, depth });
    consumeBudget(report.budget, value.length);
    result += value;
    at = token.end;
  }
  return result;
}

type Token =
  | { readonly kind: "dollar"; readonly end: number }
  | {
      readonly kind: "variable";
      readonly name: string;
      readonly operator: string;
      readonly operand: string;
      readonly end: number;
    };

function readToken(text: string, dollarIndex: number, report: InterpolationReporter): Token {
  const rest = text.slice(dollarIndex + 1);
  if (rest.startsWith("$")) return { kind: "dollar", end: dollarIndex + 2 };
  const unbracedName = /^[_a-zA-Z][_a-zA-Z0-9]*/.exec(rest)?.[0];
  if (unbracedName !== undefined) {
    return {
      kind: "variable",
      name: unbracedName,
      operator: "",
      operand: "",
      end: dollarIndex + 1 + unbracedName.length,
    };
  }
  // As the Compose Specification requires, a dollar sign that does not start a variable is kept. Examples are $(date),
  // $? and $1.
  if (!rest.startsWith("{")) return { kind: "dollar", end: dollarIndex + 1 };
  const closingBraceIndex = findClosingBrace(rest);
  const body = rest.slice(1, Math.max(closingBraceIndex, 1));
  const [, name, operator = "", operand = ""] = /^([_a-zA-Z][_a-zA-Z0-9]*)(?:(:?[-?+])([\s\S]*))?$/.exec(body) ?? [];
  if (name === undefined)
    return report.fail(`invalid variable in ${JSON.stringify(truncate(text, 200))}: use $$ for a literal dollar sign`);
  return { kind: "variable", name, operator, operand, end: dollarIndex + 1 + closingBraceIndex + 1 };
}

function findClosingBrace(text: string): number {
  let depth = 0;
  for (let at = 0; at < text.length; at += 1) {
    if (text.startsWith("${", at)) depth += 1;
    if (text[at] === "}") {
      if (depth === 0) return at;
      depth -= 1;
    }
  }
  return -1;
}

function resolveVariable(
  { name, operator, operand }: Extract<Token, { kind: "variable" }>,
  variables: Variables,
  { report, depth }: { readonly report: InterpolationReporter; readonly depth: number },
): string {
  const value = Object.hasOwn(variables, name) ? variables[name] : undefined;
  const expandOperand = (): string => expandVariables(operand, variables, report, depth + 1);
  const isMissing = operator.startsWith(":") ? (value ?? "") === "" : value === undefined;
  report.use?.(name, (value ?? "") !== "" ? "set" : operator !== "" && isMissing ? "default" : "blank");
  switch (operator.at(-1)) {
    case "-":
      return isMissing ? expandOperand() : (value ?? "");
    case "+":
      return isMissing ? "" : expandOperand();
    case "?":
      if (isMissing) report.fail(`required variable ${name} is missing a value: ${expandOperand()}`);
      return value ?? "";
    default:
      if (value === undefined) report.warn(`the "${name}" ${unsetVariableText}`);
      return value ?? "";
  }
}
