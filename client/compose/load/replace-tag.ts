import { isNode } from "yaml";
import type { Path } from "../source-location.ts";
import { isMapping } from "../tree.ts";

/* Values that are tagged with `!override` or `!reset` are not merged with earlier files. They replace or remove the earlier value. */

export type ReplaceTag = "!override" | "!reset";

/** The tagged keys of each plain mapping. An alias shares its anchor's mapping, and therefore its tags. */
export type ReplaceTags = WeakMap<object, ReadonlyMap<string, ReplaceTag>>;

export function getReplaceTag(node: unknown): ReplaceTag | undefined {
  const tag = isNode(node) ? node.tag : undefined;
  return tag === "!reset" || tag === "!override" ? tag : undefined;
}

export function findReplacedPaths(value: unknown, tags: ReplaceTags, ancestors: Path = []): readonly Path[] {
  if (!isMapping(value)) return [];
  const tagged = tags.get(value);
  return [
    ...[...(tagged?.keys() ?? [])].map((key) => [...ancestors, key]),
    ...Object.entries(value).flatMap(([key, item]) =>
      tagged?.has(key) === true || !isMapping(item) ? [] : findReplacedPaths(item, tags, [...ancestors, key]),
    ),
  ];
}
