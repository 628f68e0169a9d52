import { isAlias, isMap, isNode, isScalar, isSeq, type YAMLMap } from "yaml";
import { type Effort, spend } from "./effort.ts";
import type { Path } from "./place.ts";
import { isMapping, kindOf } from "./tree.ts";

const depthMax = 100;
const entriesMax = 10_000;
/** The budget cost of processing one value downstream, in characters. */
const valueEffort = 100;

interface Reading {
  readonly effort: Effort;
  /** Must throw. A path means that the YAML syntax is valid but the value at that path is not. */
  readonly refuse: (node: unknown, why: string, path?: Path) => never;
}

/** A node's path as a linked list. Most paths are never used, so this avoids building arrays. */
interface Spot {
  readonly key: string | number;
  readonly above: Spot | undefined;
  readonly depth: number;
}

interface Anchored {
  readonly value: unknown;
  readonly effort: number;
}

/**
 * Converts a YAML node to a plain value, resolving anchors and merge keys. The library's own conversion takes cubic
 * time on a chain of merge keys.
 */
export function plainValue(top: unknown, { effort, refuse }: Reading): unknown {
  const anchors = new Map<string, Anchored>();

  const read = (node: unknown, at: Spot | undefined): unknown => {
    if ((at?.depth ?? 0) > depthMax) refuse(node, `lists and mappings are nested more than ${depthMax} levels deep`);
    if (isAlias(node)) {
      const found =
        anchors.get(node.source) ?? refuse(node, `anchor &${node.source} must be defined before it is used`);
      spend(effort, found.effort);
      return found.value;
    }
    const before = effort.left;
    spend(effort, valueEffort);
    const value = isMap(node) ? mapping(node, at) : isSeq(node) ? list(node, at) : scalar(node);
    if (isNode(node) && "anchor" in node && typeof node.anchor === "string") {
      anchors.set(node.anchor, { value, effort: before - effort.left });
    }
    return value;
  };

  const list = (node: { readonly items: readonly unknown[] }, at: Spot | undefined): readonly unknown[] => {
    checkCount(node, node.items.length);
    return node.items.map((item, index) => read(item, inside(at, index)));
  };

  const mapping = (node: YAMLMap, at: Spot | undefined): object => {
    const entries = new Map<string, unknown>();
    const own = new Set<unknown>();
    checkCount(node, node.items.length);
    for (const { key, value } of node.items) {
      if (isScalar(key) && typeof key.value === "symbol") merge(entries, { key, value }, at);
      else {
        const name = textOfKey(key) ?? read(key, inside(at, "?"));
        if (typeof name === "object" && name !== null) refuse(key, "a key must be a string");
        if (own.has(name)) refuse(key, "Map keys must be unique");
        own.add(name);
        entries.set(String(name ?? ""), read(value, inside(at, String(name ?? ""))));
      }
    }
    checkCount(node, entries.size);
    return Object.fromEntries(entries);
  };

  /** Applies `<<: *base` or `<<: [*one, *other]`. Existing keys take precedence. */
  const merge = (entries: Map<string, unknown>, pair: { key: unknown; value: unknown }, at: Spot | undefined): void => {
    const given = read(pair.value, inside(at, "<<"));
    for (const [index, source] of (Array.isArray(given) ? (given as readonly unknown[]) : [given]).entries()) {
      const mapped = isMapping(source) ? source : refuseMerge(pair, index, at);
      for (const [name, value] of Object.entries(mapped)) if (!entries.has(name)) entries.set(name, value);
    }
  };

  const refuseMerge = (
    { key, value }: { key: unknown; value: unknown },
    index: number,
    at: Spot | undefined,
  ): never => {
    const node = isSeq(value) ? value.items[index] : value;
    const kind = kindOf(read(node, undefined));
    return refuse(key, `<< requires a mapping, ${isAlias(node) ? `but ${node.source} is` : "not"} ${kind}`, pathOf(at));
  };

  const checkCount = (node: unknown, count: number): void => {
    if (count > entriesMax) refuse(node, `a list or mapping has more than ${entriesMax} entries`);
  };

  return read(top, undefined);
}

function inside(above: Spot | undefined, key: string | number): Spot {
  return { key, above, depth: (above?.depth ?? 0) + 1 };
}

function pathOf(spot: Spot | undefined): Path {
  const path: (string | number)[] = [];
  for (let at = spot; at !== undefined; at = at.above) path.unshift(at.key);
  return path;
}

/**
 * Keys keep their source text even if they look like numbers or booleans, because a variable may be named TRUE and a
 * label 1.10.
 */
export function textOfKey(key: unknown): string | undefined {
  if (!isScalar(key)) return undefined;
  const isText = typeof key.value === "string" || typeof key.value === "symbol" || key.value === null;
  return isText || key.source === undefined ? undefined : key.source;
}

function scalar(node: unknown): unknown {
  const value = isScalar(node) ? node.value : null;
  return typeof value === "bigint" ? Number(value) : value;
}
