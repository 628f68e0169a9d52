import { isAlias, isMap, isNode, isScalar, isSeq, parse, type YAMLMap } from "yaml";
import type { Path } from "../source-location.ts";
import { describeValue, isMapping } from "../tree.ts";
import { consumeBudget, type ParseBudget } from "./parse-budget.ts";
import { getReplaceTag, type ReplaceTag, type ReplaceTags } from "./replace-tag.ts";

const maxDepth = 100;
const maxEntries = 10_000;
/**
 * The cost of processing one value after parsing. It is charged to the parse budget, which is measured in characters.
 */
const parseCostPerValue = 100;

interface ConversionContext {
  readonly budget: ParseBudget;
  /** Receives the tagged keys. The result omits the keys that are tagged with `!reset`. */
  readonly tags: ReplaceTags;
  /**
   * A callback that reports an error and must not return. `path` is set if the YAML syntax is valid but the value at
   * that path is invalid.
   */
  readonly reject: (node: unknown, reason: string, path?: Path) => never;
}

/**
 * The path of a YAML node, stored as a linked list. Most paths are never used, so building an array for each would be
 * wasteful.
 */
interface PathNode {
  readonly key: string | number;
  readonly ancestors: PathNode | undefined;
  readonly depth: number;
}

interface AnchorValue {
  readonly value: unknown;
  readonly budget: number;
  readonly tag: ReplaceTag | undefined;
}

/**
 * Converts a YAML node to a plain value, resolving anchors and merge keys. The YAML library's conversion is not used,
 * because it takes cubic time on a chain of merge keys.
 */
export function toPlainValue(top: unknown, { budget, tags, reject }: ConversionContext): unknown {
  const anchors = new Map<string, AnchorValue>();
  const getTag = (node: unknown): ReplaceTag | undefined =>
    isAlias(node) ? anchors.get(node.source)?.tag : getReplaceTag(node);

  const read = (node: unknown, at: PathNode | undefined): unknown => {
    if ((at?.depth ?? 0) > maxDepth) reject(node, `lists and mappings are nested more than ${maxDepth} levels deep`);
    if (isAlias(node)) {
      const anchorValue =
        anchors.get(node.source) ?? reject(node, `anchor &${node.source} must be defined before it is used`);
      consumeBudget(budget, anchorValue.budget);
      return anchorValue.value;
    }
    const before = budget.remaining;
    consumeBudget(budget, parseCostPerValue);
    const value = isMap(node) ? convertMapping(node, at) : isSeq(node) ? convertList(node, at) : toScalar(node);
    if (isNode(node) && "anchor" in node && typeof node.anchor === "string") {
      anchors.set(node.anchor, { value, budget: before - budget.remaining, tag: getReplaceTag(node) });
    }
    return value;
  };

  const convertList = (node: { readonly items: readonly unknown[] }, at: PathNode | undefined): readonly unknown[] => {
    checkCount(node, node.items.length);
    return node.items.map((item, index) => {
      const tag = getTag(item);
      if (tag !== undefined)
        reject(item, `${tag} can only be used on the value of a key, not on a list item`, toPath(at));
      return read(item, childPath(at, index));
    });
  };

  const convertMapping = (node: YAMLMap, at: PathNode | undefined): object => {
    const entries = new Map<string, unknown>();
    const tagged = new Map<string, ReplaceTag>();
    const seenKeys = new Set<unknown>();
    checkCount(node, node.items.length);
    for (const { key, value } of node.items) {
      if (isScalar(key) && typeof key.value === "symbol") merge({ entries, tagged }, { key, value }, at);
      else {
        const name = getKeySource(key) ?? read(key, childPath(at, "?"));
        if (typeof name === "object" && name !== null) reject(key, "a key must be a string");
        if (seenKeys.has(name)) reject(key, "Map keys must be unique");
        seenKeys.add(name);
        const text = String(name ?? "");
        entries.set(text, read(value, childPath(at, text)));
        const tag = getTag(value);
        if (tag === undefined) tagged.delete(text);
        else tagged.set(text, tag);
      }
    }
    checkCount(node, entries.size);
    for (const [name, tag] of tagged) if (tag === "!reset") entries.delete(name);
    const mapping = Object.fromEntries(entries);
    if (tagged.size > 0) tags.set(mapping, tagged);
    return mapping;
  };

  /** Applies a YAML merge key: `<<: *base` or `<<: [*one, *other]`. Existing keys take precedence. */
  const merge = (
    { entries, tagged }: { entries: Map<string, unknown>; tagged: Map<string, ReplaceTag> },
    pair: { key: unknown; value: unknown },
    at: PathNode | undefined,
  ): void => {
    const input = read(pair.value, childPath(at, "<<"));
    for (const [index, source] of (Array.isArray(input) ? (input as readonly unknown[]) : [input]).entries()) {
      const sourceMapping = isMapping(source) ? source : rejectMerge(pair, index, at);
      for (const [name, tag] of tags.get(sourceMapping) ?? []) {
        if (entries.has(name)) continue;
        entries.set(name, sourceMapping[name]);
        tagged.set(name, tag);
      }
      for (const [name, value] of Object.entries(sourceMapping)) if (!entries.has(name)) entries.set(name, value);
    }
  };

  const rejectMerge = (
    { key, value }: { key: unknown; value: unknown },
    index: number,
    at: PathNode | undefined,
  ): never => {
    const node = isSeq(value) ? value.items[index] : value;
    const kind = describeValue(read(node, undefined));
    return reject(key, `<< requires a mapping, ${isAlias(node) ? `but ${node.source} is` : "not"} ${kind}`, toPath(at));
  };

  const checkCount = (node: unknown, count: number): void => {
    if (count > maxEntries) reject(node, `a list or mapping has more than ${maxEntries} entries`);
  };

  return read(top, undefined);
}

function childPath(ancestors: PathNode | undefined, key: string | number): PathNode {
  return { key, ancestors, depth: (ancestors?.depth ?? 0) + 1 };
}

function toPath(pathNode: PathNode | undefined): Path {
  const path: (string | number)[] = [];
  for (let at = pathNode; at !== undefined; at = at.ancestors) path.unshift(at.key);
  return path;
}

/**
 * Returns the source text of a key that YAML would parse as a number or boolean. For example, a variable may be named
 * TRUE, and a label may be named 1.10.
 */
export function getKeySource(key: unknown): string | undefined {
  if (!isScalar(key)) return undefined;
  const isText = typeof key.value === "string" || typeof key.value === "symbol" || key.value === null;
  return isText || key.source === undefined ? undefined : key.source;
}

function toScalar(node: unknown): unknown {
  if (!isScalar(node)) return null;
  // The parser reads any scalar with an unknown tag as a string, so values such as 5 and true must be parsed again.
  const value: unknown = node.tag === "!override" && node.type === "PLAIN" ? parse(`${node.value}`) : node.value;
  return typeof value === "bigint" ? Number(value) : value;
}
