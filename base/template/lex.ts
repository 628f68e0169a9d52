import { limits } from "../limit.ts";
import { TemplateProblem } from "./problem.ts";

/** A segment of a template: literal text, or the tokens of one {{action}}. */
export type Piece =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "action"; readonly words: readonly Word[] };

/**
 * A "mark" is punctuation. A field includes its leading dot, and a variable its dollar sign. Fields that directly
 * follow a closing parenthesis are part of that token, because they select from the parenthesized value and are not a
 * separate operand.
 */
export interface Word {
  readonly kind: "string" | "number" | "field" | "variable" | "name" | "mark";
  readonly text: string;
}

/** The number of actions and tokens that the templates may still contain. */
export interface WordBudget {
  words: number;
}

/** Splits a template into segments, applies Go's trim markers and drops comments. Throws TemplateError. */
export function lex(source: string, budget: WordBudget): readonly Piece[] {
  if (source.length > limits.templateLengthMax) {
    throw new TemplateProblem(`the template is longer than ${limits.templateLengthMax} characters`);
  }
  const pieces: Piece[] = [];
  let at = 0;
  let trimmed = false;
  for (;;) {
    const open = source.indexOf("{{", at);
    const copied = source.slice(at, open < 0 ? undefined : open);
    const text = trimmed ? copied.replace(spaceBefore, "") : copied;
    const action = open < 0 ? undefined : readAction(source, open + 2, budget);
    pieces.push({ kind: "text", text: action?.trimsBefore ? withoutSpaceAfter(text) : text });
    if (action === undefined) return pieces;
    if (action.words !== undefined) pieces.push({ kind: "action", words: action.words });
    at = action.end;
    trimmed = action.trimsAfter;
  }
}

const spaceBefore = /^[ \t\r\n]+/;

/** Uses a loop, because /\s+$/ starts a match at every space and takes quadratic time. */
function withoutSpaceAfter(text: string): string {
  let end = text.length;
  while (end > 0 && " \t\r\n".includes(text.charAt(end - 1))) end -= 1;
  return text.slice(0, end);
}

interface Action {
  readonly trimsBefore: boolean;
  readonly trimsAfter: boolean;
  /** Absent for a comment. */
  readonly words?: readonly Word[];
  readonly end: number;
}

function readAction(source: string, start: number, budget: WordBudget): Action {
  spendWord(budget);
  const trimsBefore = matchAt(/-[ \t\r\n]/y, source, start) !== undefined;
  const first = trimsBefore ? start + 1 : start;
  const comment = matchAt(/\s*\/\*.*?\*\/(\s-)?\}\}/sy, source, first);
  if (comment !== undefined)
    return { trimsBefore, trimsAfter: comment[1] !== undefined, end: first + comment[0].length };
  const words: Word[] = [];
  let at = first;
  for (;;) {
    const close = matchAt(/(?:\s+(-)?)?\}\}/y, source, at);
    if (close !== undefined) {
      return { trimsBefore, trimsAfter: close[1] !== undefined, words, end: at + close[0].length };
    }
    const space = matchAt(/\s+/y, source, at);
    if (space !== undefined) {
      at += space[0].length;
      continue;
    }
    spendWord(budget);
    const { word, length } = readWord(source, at);
    words.push(word);
    at += length;
  }
}

function spendWord(budget: WordBudget): void {
  budget.words -= 1;
  if (budget.words < 0) throw new TemplateProblem(`actions contain more than ${limits.templateWordsMax} tokens`);
}

const wordPatterns: readonly (readonly [Word["kind"], RegExp])[] = [
  ["string", /"[^"\\\n]*(?:\\.[^"\\\n]*)*"/y],
  ["string", /`[^`]*`/y],
  ["number", /[+-]?\d+(?:\.\d+)?/y],
  ["field", /\.(?:[A-Za-z_]\w*(?:\.[A-Za-z_]\w*)*)?/y],
  ["variable", /\$\w*(?:\.[A-Za-z_]\w*)*/y],
  ["name", /[A-Za-z_]\w*/y],
  ["mark", /:=|[=|(,]|\)(?!\.)|\)\.[A-Za-z_]\w*(?:\.[A-Za-z_]\w*)*/y],
];

function readWord(source: string, at: number): { readonly word: Word; readonly length: number } {
  if (at >= source.length) throw new TemplateProblem("unclosed action");
  for (const [kind, pattern] of wordPatterns) {
    const found = matchAt(pattern, source, at)?.[0];
    if (found === undefined) continue;
    return { word: { kind, text: kind === "string" ? unquoted(found) : found }, length: found.length };
  }
  throw new TemplateProblem(`unexpected "${source[at]}" in an action`);
}

function unquoted(literal: string): string {
  if (literal.startsWith("`")) return literal.slice(1, -1);
  try {
    return String(JSON.parse(literal));
  } catch {
    throw new TemplateProblem("unsupported escape sequence in a string");
  }
}

function matchAt(pattern: RegExp, source: string, at: number): RegExpExecArray | undefined {
  pattern.lastIndex = at;
  return pattern.exec(source) ?? undefined;
}
