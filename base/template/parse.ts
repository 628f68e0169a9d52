import { parserLimits } from "../parser-limits.ts";
import { lex, type Segment, type Token, type TokenBudget } from "./lex.ts";
import { TemplateError } from "./problem.ts";

export type Part =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "output"; readonly pipe: Pipe }
  | {
      readonly kind: "if" | "with" | "range";
      readonly pipe: Pipe;
      readonly body: readonly Part[];
      readonly otherwise: readonly Part[];
    };

/**
 * A pipeline, in which each command receives the result of the previous command. The final result may be assigned to
 * variables. `declares` is true for ":=" and false for "=".
 */
export interface Pipe {
  readonly variables: readonly string[];
  readonly declares: boolean;
  readonly commands: readonly (readonly Term[])[];
}

export type Term =
  | { readonly kind: "literal"; readonly value: string | number | boolean }
  /** If `variable` is not set, the path starts at the current value ("."). */
  | { readonly kind: "path"; readonly variable?: string; readonly names: readonly string[] }
  | { readonly kind: "call"; readonly name: string }
  | { readonly kind: "pipe"; readonly pipe: Pipe; readonly names: readonly string[] };

/** Parses Go's text/template syntax, except for define, template, block, break and continue. Throws TemplateError. */
export function parseTemplate(
  source: string,
  budget: TokenBudget = { words: parserLimits.templateTokensMax },
): readonly Part[] {
  const segments = new Cursor(lex(source, budget));
  const { nodes, end } = readNodes(segments);
  if (end !== undefined) throw new TemplateError(`unexpected {{${joinTokens(end)}}}`);
  return nodes;
}

class Cursor<Item> {
  readonly #items: readonly Item[];
  #at = 0;
  #depth = 0;

  constructor(items: readonly Item[]) {
    this.#items = items;
  }

  peek(ahead = 0): Item | undefined {
    return this.#items[this.#at + ahead];
  }

  next(): Item | undefined {
    this.#at += 1;
    return this.#items[this.#at - 1];
  }

  /** Reads a nested block or parenthesized expression, and enforces the nesting limit. */
  nested<Result>(read: () => Result): Result {
    this.#depth += 1;
    if (this.#depth > parserLimits.templateDepthMax) {
      throw new TemplateError(
        `blocks or parentheses are nested more than ${parserLimits.templateDepthMax} levels deep`,
      );
    }
    const result = read();
    this.#depth -= 1;
    return result;
  }
}

/**
 * Reads nodes until the template ends or an {{end}} or {{else …}} action is reached. That action is returned in the
 * `end` field.
 */
function readNodes(segments: Cursor<Segment>): { readonly nodes: readonly Part[]; readonly end?: readonly Token[] } {
  const nodes: Part[] = [];
  for (;;) {
    const segment = segments.next();
    if (segment === undefined) return { nodes };
    if (segment.kind === "text") {
      if (segment.text !== "") nodes.push(segment);
      continue;
    }
    const [first] = segment.words;
    const keyword = first?.kind === "name" ? first.text : "";
    if (keyword === "end" || keyword === "else") return { nodes, end: segment.words };
    if (keyword === "if" || keyword === "with" || keyword === "range") {
      nodes.push(segments.nested(() => readBranch(keyword, segment.words.slice(1), segments)));
    } else if (unsupportedKeywords.has(keyword)) throw new TemplateError(`{{${keyword}}} is not supported`);
    else nodes.push({ kind: "output", pipe: readPipe(segment.words) });
  }
}

const unsupportedKeywords = new Set(["define", "template", "block", "break", "continue"]);

function readBranch(
  kind: "if" | "with" | "range",
  condition: readonly Token[],
  segments: Cursor<Segment>,
): Part & { readonly kind: "if" | "with" | "range" } {
  const pipe = readPipe(condition);
  const body = readNodes(segments);
  if (body.end === undefined) throw new TemplateError(`{{${kind}}} without {{end}}`);
  return { kind, pipe, body: body.nodes, otherwise: readElse(body.end, kind, segments) };
}

function readElse(end: readonly Token[], kind: string, segments: Cursor<Segment>): readonly Part[] {
  const [token, next, ...rest] = end;
  if (token?.text === "end") return [];
  // An {{else if …}} has no {{end}} of its own. It ends together with the enclosing {{if}}.
  if (next?.kind === "name" && (next.text === "if" || next.text === "with")) {
    const { text } = next;
    return [segments.nested(() => readBranch(text, rest, segments))];
  }
  if (next !== undefined) throw new TemplateError(`unexpected {{${joinTokens(end)}}}`);
  const last = readNodes(segments);
  if (last.end === undefined) throw new TemplateError(`{{${kind}}} without {{end}}`);
  if (last.end[0]?.text !== "end") throw new TemplateError("{{else}} after {{else}}");
  return last.nodes;
}

function readPipe(tokens: readonly Token[]): Pipe {
  const cursor = new Cursor(tokens);
  const pipe = readCommands(cursor, readAssignment(cursor));
  if (cursor.peek() !== undefined) throw new TemplateError(`unexpected "${cursor.peek()?.text}" in an action`);
  return pipe;
}

/** Reads "$x :=" or "$x =", or the two-variable form for a range. */
function readAssignment(cursor: Cursor<Token>): Pick<Pipe, "variables" | "declares"> {
  const count = cursor.peek(1)?.text === "," ? 2 : 1;
  const assignmentOperator = cursor.peek(count * 2 - 1);
  const isAssignment =
    assignmentOperator?.kind === "mark" && (assignmentOperator.text === ":=" || assignmentOperator.text === "=");
  if (cursor.peek()?.kind !== "variable" || !isAssignment) return { variables: [], declares: false };
  const variables = Array.from({ length: count }, () => {
    const name = cursor.next()?.text ?? "";
    cursor.next();
    return name;
  });
  return { variables, declares: assignmentOperator.text === ":=" };
}

function readCommands(cursor: Cursor<Token>, assignment: Pick<Pipe, "variables" | "declares">): Pipe {
  const commands: (readonly Term[])[] = [];
  do commands.push(readTerms(cursor));
  while (acceptPunctuation(cursor, "|"));
  return { ...assignment, commands };
}

function acceptPunctuation(cursor: Cursor<Token>, mark: string): boolean {
  const token = cursor.peek();
  if (token?.kind !== "mark" || token.text !== mark) return false;
  cursor.next();
  return true;
}

function readTerms(cursor: Cursor<Token>): readonly Term[] {
  const terms: Term[] = [];
  for (;;) {
    const token = cursor.peek();
    if (token === undefined || (token.kind === "mark" && token.text !== "(")) break;
    cursor.next();
    terms.push(readTerm(token, cursor));
  }
  if (terms.length === 0) throw new TemplateError("missing value for command");
  return terms;
}

function readTerm(token: Token, cursor: Cursor<Token>): Term {
  switch (token.kind) {
    case "string":
      return { kind: "literal", value: token.text };
    case "number":
      return { kind: "literal", value: Number(token.text) };
    case "field":
      return { kind: "path", names: splitFieldPath(token.text) };
    case "variable": {
      const [variable = "", ...names] = token.text.split(".");
      return { kind: "path", variable, names };
    }
    case "name":
      if (token.text === "true" || token.text === "false") return { kind: "literal", value: token.text === "true" };
      return { kind: "call", name: token.text };
    case "mark": {
      const pipe = cursor.nested(() => readCommands(cursor, { variables: [], declares: false }));
      const closingToken = cursor.next();
      if (closingToken?.kind !== "mark" || !closingToken.text.startsWith(")")) {
        throw new TemplateError("unclosed left parenthesis");
      }
      return { kind: "pipe", pipe, names: splitFieldPath(closingToken.text.slice(1)) };
    }
  }
}

function splitFieldPath(field: string): readonly string[] {
  return field.split(".").filter((name) => name !== "");
}

function joinTokens(tokens: readonly Token[]): string {
  return tokens.map(({ text }) => text).join(" ");
}
