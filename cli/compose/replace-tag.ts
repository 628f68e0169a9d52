import { isMap, isNode, isScalar, isSeq, type Node, parse } from "yaml";
import type { Path } from "./place.ts";

/**
 * Returns the paths of values whose tag disables merging with earlier files. `!override` replaces the earlier value.
 * `!reset` removes it, and the tagged value is deleted from the document here. `misplaced` must throw.
 */
export function replacedPaths(node: unknown, misplaced: (item: Node) => never, above: Path = []): readonly Path[] {
  if (isSeq(node)) {
    const item = node.items.find((one) => replacingTag(one) !== undefined);
    if (isNode(item)) misplaced(item);
  }
  if (!isMap(node)) return [];
  const paths = node.items.flatMap(({ key, value }) => {
    const path = [...above, String(key)];
    return replacingTag(value) === undefined ? replacedPaths(value, misplaced, path) : [path];
  });
  node.items = node.items.filter(({ value }) => replacingTag(value) !== "!reset");
  for (const { value } of node.items) {
    // The parser reads any scalar with an unknown tag as a string, so values such as 5 and true must be parsed again.
    if (replacingTag(value) === "!override" && isScalar(value) && value.type === "PLAIN")
      value.value = parse(`${value}`);
  }
  return paths;
}

function replacingTag(node: unknown): string | undefined {
  const tag = isNode(node) ? node.tag : undefined;
  return tag === "!reset" || tag === "!override" ? tag : undefined;
}
