import { Document, isMap, isNode, isPair, isScalar, LineCounter, parseAllDocuments, type ScalarTag } from "yaml";
import { CliError } from "../../error.ts";
import { type Diagnostics, formatPath, type LoadContext, type Path, type SourceFile } from "../source-location.ts";
import { consumeBudget } from "./parse-budget.ts";
import { getKeySource, toPlainValue } from "./plain-value.ts";
import { findReplacedPaths, type ReplaceTags } from "./replace-tag.ts";
import { findMisparsedWhitespace, findYamlMistake } from "./yaml-mistakes.ts";

export interface ParsedFile {
  readonly value: unknown;
  readonly source: SourceFile;
}

interface YamlInput {
  /** The file name shown in messages. */
  readonly name: string;
  readonly path: string;
  readonly text: string;
}

/** The maximum file length. Even very large real-world files are only about a tenth of this size. */
const maxFileLength = 1024 * 1024;
/** The fixed cost of one file. It is charged to the parse budget in addition to the file's length. */
const parseCostPerFile = 10_000;

/**
 * Parses YAML into plain values, resolving anchors and merge keys. Also returns a function that finds the position of
 * each value. As in Docker Compose, each YAML document counts as a file of its own.
 */
export function readYaml(input: YamlInput, context: LoadContext & Diagnostics): readonly ParsedFile[] {
  const { name: file, path, text } = input;
  if (text.length > maxFileLength) throw new CliError(`${file}: file is longer than ${maxFileLength} characters`);
  consumeBudget(context.budget, parseCostPerFile + text.length);
  const lines = new LineCounter();
  const rejectAt = (offset: number, reason: string): never => {
    const { line, col } = lines.linePos(offset);
    throw new CliError(`${file}:${line}:${col} ${reason}`);
  };
  const reject = (node: unknown, reason: string): never => rejectAt((isNode(node) ? node.range?.[0] : 0) ?? 0, reason);
  return parseYamlDocuments(text, lines, rejectAt).map((document) => {
    const tags: ReplaceTags = new WeakMap();
    const value = toPlainValue(document.contents, {
      budget: context.budget,
      tags,
      reject: (node, reason, at) => reject(node, `${at === undefined ? "not valid YAML" : formatPath(at)}: ${reason}`),
    });
    const replaced = findReplacedPaths(value, tags);
    const locate = (at: Path) => {
      const { offset, depth } = findNearestKey(document, at);
      const { line, col } = lines.linePos(offset);
      return { line, column: col, depth };
    };
    const hasAnchor = (at: Path): boolean => containsAnchor(document.getIn(at, true));
    return { value, source: { ...context, file, path, replaced, locate, hasAnchor } };
  });
}

function containsAnchor(node: unknown): boolean {
  if (isNode(node) && node.anchor !== undefined) return true;
  return isMap(node) && node.items.some(({ value }) => containsAnchor(value));
}

function parseYamlDocuments(
  text: string,
  lines: LineCounter,
  reject: (offset: number, reason: string) => never,
): readonly Document[] {
  const { stackTraceLimit } = Error;
  try {
    Error.stackTraceLimit = 0; // Disable stack traces, because some inputs produce one error per character, and capturing that many traces takes minutes.
    const all = parseAllDocuments(text, {
      lineCounter: lines,
      merge: true,
      prettyErrors: false,
      // The library's check for duplicate keys takes quadratic time. `toPlainValue` detects duplicates instead.
      uniqueKeys: false,
      customTags: (tags) => [octalTag, ...tags],
    });
    const [problem] = all.flatMap(({ errors }) => errors);
    const documents = all.filter(({ contents }) => !isScalar(contents) || contents.value !== null);
    if (problem === undefined && documents.length > 0 && documents.every(({ contents }) => isMap(contents))) {
      const [whitespace] = documents.flatMap((document) => findMisparsedWhitespace(document, text) ?? []);
      return whitespace === undefined ? documents : reject(whitespace.offset, whitespace.message);
    }
    // Check for common mistakes even if the parser reported no error. With some mistakes, the whole file parses
    // successfully as a single string or comment.
    const mistake = findYamlMistake(text, problem?.pos[0] ?? 0);
    if (mistake !== undefined) return reject(mistake.offset, `not valid YAML: ${mistake.message}`);
    if (problem !== undefined) return reject(problem.pos[0], `not valid YAML: ${problem.message}`);
    return documents.length > 0 ? documents : [new Document()];
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return reject(0, "not valid YAML: nested too deeply");
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/**
 * Parses a number with a leading zero, such as `mode: 0440`, as octal. YAML 1.2 does not do this, but users expect it
 * and Docker's parser does it.
 */
const octalTag: ScalarTag = {
  identify: () => false,
  default: true,
  tag: "tag:yaml.org,2002:int",
  test: /^0[0-7]+$/,
  resolve: (text) => Number.parseInt(text, 8),
};

/**
 * Finds the position of the key at `path`. If the key comes from a merge key or from short syntax, returns the position
 * of its nearest ancestor.
 */
function findNearestKey(document: Document, path: Path): { readonly offset: number; readonly depth: number } {
  for (let depth = path.length; depth > 0; depth -= 1) {
    const offset = findKeyOffset(document, path.slice(0, depth));
    if (offset !== undefined) return { offset, depth };
  }
  return { offset: 0, depth: 0 };
}

function findKeyOffset(document: Document, path: Path): number | undefined {
  const parent: unknown = path.length === 1 ? document.contents : document.getIn(path.slice(0, -1), true);
  const key = path.at(-1);
  if (typeof parent !== "object" || parent === null || !("items" in parent) || !Array.isArray(parent.items)) {
    return undefined;
  }
  const items: readonly unknown[] = parent.items;
  const found =
    typeof key === "number"
      ? items[key]
      : items.find((item) => isPair(item) && (getKeySource(item.key) ?? String(item.key)) === key);
  const node: unknown = isPair(found) ? found.key : found;
  return isNode(node) ? node.range?.[0] : undefined;
}
