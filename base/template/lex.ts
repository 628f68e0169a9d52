import { parserLimits } from "../parser-limits.ts";
import { TemplateError } from "./problem.ts";

/** A segment of a template: literal text, or the tokens of one {{action}}. */
export type Segment =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "action"; readonly words: readonly Token[] };

/**
 * One token of an action. The kind "mark" means punctuation. A field token includes its leading dot, and a variable
 * token includes its dollar sign. In `(…).Name`, `).Name` is a single token, because `.Name` selects a field of the
 * parenthesized value and is not a separate operand.
 */
export interface Token {
  readonly kind: "string" | "number" | "field" | "variable" | "name" | "mark";
  readonly text: string;
}

/** Tracks how many more actions and tokens the lexer may read. */
export interface TokenBudget {
  words: number;
}

/** Splits a template into segments, applies Go's trim markers and drops comments. Throws TemplateError. */
export function lex(source: string, budget: TokenBudget): readonly Segment[] {
  if (source.length > parserLimits.templateLengthMax) {
    throw new TemplateError(`the template is longer than ${parserLimits.templateLengthMax} characters`);
  }
  const segments: Segment[] = [];
  let at = 0;
  let trimsLeadingSpace = false;
  for (;;) {
    const open = source.indexOf("{{", at);
    const rawText = source.slice(at, open < 0 ? undefined : open);
    const text = trimsLeadingSpace ? rawText.replace(leadingSpace, "") : rawText;
    const action = open < 0 ? undefined : readAction(source, open + 2, budget);
    segments.push({ kind: "text", text: action?.trimsBefore ? trimTrailingSpace(text) : text });
    if (action === undefined) return segments;
    if (action.words !== undefined) segments.push({ kind: "action", words: action.words });
    at = action.end;
    trimsLeadingSpace = action.trimsAfter;
  }
}

const leadingSpace = /^[ \t\r\n]+/;

/**
 * Removes trailing whitespace with a loop. The regular expression /\s+$/ would take quadratic time, because it tries a
 * match at every space.
 */
function trimTrailingSpace(text: string): string {
  let end = text.length;
  while (end > 0 && " \t\r\n".includes(text.charAt(end - 1))) end -= 1;
  return text.slice(0, end);
}

interface Action {
  readonly trimsBefore: boolean;
  readonly trimsAfter: boolean;
  /** The tokens of the action. Undefined if the action is a comment. */
  readonly words?: readonly Token[];
  readonly end: number;
}

function readAction(source: string, start: number, budget: TokenBudget): Action {
  consumeToken(budget);
  const trimsBefore = matchAt(/-[ \t\r\n]/y, source, start) !== undefined;
  const first = trimsBefore ? start + 1 : start;
  const comment = matchAt(/\s*\/\*.*?\*\/(\s-)?\}\}/sy, source, first);
  if (comment !== undefined)
    return { trimsBefore, trimsAfter: comment[1] !== undefined, end: first + comment[0].length };
  const tokens: Token[] = [];
  let at = first;
  for (;;) {
    const close = matchAt(/(?:\s+(-)?)?\}\}/y, source, at);
    if (close !== undefined) {
      return { trimsBefore, trimsAfter: close[1] !== undefined, words: tokens, end: at + close[0].length };
    }
    const space = matchAt(/\s+/y, source, at);
    if (space !== undefined) {
      at += space[0].length;
      continue;
    }
    consumeToken(budget);
    const { word, length } = readToken(source, at);
    tokens.push(word);
    at += length;
  }
}

function consumeToken(budget: TokenBudget): void {
  budget.words -= 1;
  if (budget.words < 0) throw new TemplateError(`actions contain more than ${parserLimits.templateTokensMax} tokens`);
}

const tokenPatterns: readonly (readonly [Token["kind"], RegExp])[] = [
  ["string", /"[^"\\\n]*(?:\\.[^"\\\n]*)*"/y],
  ["string", /`[^`]*`/y],
  ["number", /[+-]?\d+(?:\.\d+)?/y],
  ["field", /\.(?:[A-Za-z_]\w*(?:\.[A-Za-z_]\w*)*)?/y],
  ["variable", /\$\w*(?:\.[A-Za-z_]\w*)*/y],
  ["name", /[A-Za-z_]\w*/y],
  ["mark", /:=|[=|(,]|\)(?!\.)|\)\.[A-Za-z_]\w*(?:\.[A-Za-z_]\w*)*/y],
];

function readToken(source: string, at: number): { readonly word: Token; readonly length: number } {
  if (at >= source.length) throw new TemplateError("unclosed action");
  for (const [kind, pattern] of tokenPatterns) {
    const matchedText = matchAt(pattern, source, at)?.[0];
    if (matchedText === undefined) continue;
    return { word: { kind, text: kind === "string" ? unquote(matchedText) : matchedText }, length: matchedText.length };
  }
  throw new TemplateError(`unexpected "${source[at]}" in an action`);
}

function unquote(literal: string): string {
  if (literal.startsWith("`")) return literal.slice(1, -1);
  try {
    return String(JSON.parse(literal));
  } catch {
    throw new TemplateError("unsupported escape sequence in a string");
  }
}

function matchAt(pattern: RegExp, source: string, at: number): RegExpExecArray | undefined {
  pattern.lastIndex = at;
  return pattern.exec(source) ?? undefined;
}
