import type { Pausable } from "../../../base/pausable.ts";

/** An array or object whose closing bracket has not been reached. */
interface Container {
  readonly start: number;
  /** The start of the items that are not parsed yet. */
  chunkStart: number;
  itemStart: number;
  /** Set once a chunk has been parsed. */
  value?: object;
  /** Set if the current item is a large container, which is already parsed. */
  child?: { readonly start: number; readonly end: number; readonly value: object };
}

/**
 * Returns the same value as `JSON.parse`, which can take seconds for a large document. This function only finds the
 * commas and brackets, and passes about `chunkLength` characters at a time to `JSON.parse`. Throws SyntaxError, or
 * RangeError if the document is nested deeper than `depthMax`.
 */
export function* parseJsonInChunks(text: string, chunkLength: number, depthMax: number): Pausable<unknown> {
  const root: Container = { start: -1, chunkStart: 0, itemStart: 0 };
  const parents: Container[] = [];
  let [current, isInString, at] = [root, false, 0];
  const scan = (end: number): void => {
    for (; at < end; at += 1) {
      const character = text[at];
      if (character === '"') isInString = !isInString;
      else if (character === "\\") at += 1;
      else if (isInString) continue;
      else if (character === "[" || character === "{") {
        if (parents.push(current) > depthMax) throw new RangeError("the document is nested too deeply");
        current = { start: at, chunkStart: at + 1, itemStart: at + 1 };
      } else if (current === root) continue;
      else if (character === ",") {
        if (current.child !== undefined || at - current.chunkStart > chunkLength) parseChunk(text, current, at);
        current.itemStart = at + 1;
      } else if (character === "]" || character === "}") {
        const parent = parents.pop() ?? root;
        if (current.value !== undefined || current.child !== undefined)
          parent.child = { start: current.start, end: at + 1, value: parseChunk(text, current, at) };
        current = parent;
      }
    }
  };
  while (at < text.length) {
    scan(Math.min(text.length, at + chunkLength));
    yield;
  }
  if (current !== root) throw new SyntaxError("Unexpected end of JSON input");
  const value: unknown = JSON.parse(readChunk(text, root, text.length));
  return root.child?.value ?? value;
}

/** An empty array stands for the child, so that `JSON.parse` still checks the text around it. */
function readChunk(text: string, { chunkStart, child }: Container, end: number): string {
  if (child === undefined) return text.slice(chunkStart, end);
  return `${text.slice(chunkStart, child.start)}[]${text.slice(child.end, end)}`;
}

/** Adds the items before `end`, which is the position of a comma or of the closing bracket. */
function parseChunk(text: string, container: Container, end: number): object {
  const [opening, chunk, { child }] = [text[container.start], readChunk(text, container, end), container];
  if (chunk.trim() === "") throw new SyntaxError(`Unexpected token '${text[end]}' at position ${end}`);
  const closing = text[end] === "," ? (opening === "[" ? "]" : "}") : text[end];
  const items: object = JSON.parse(`${opening}${chunk}${closing}`);
  if (child !== undefined && Array.isArray(items)) items[items.length - 1] = child.value;
  else if (child !== undefined) {
    const [key = ""] = Object.keys(JSON.parse(`{${text.slice(container.itemStart, child.start)}0}`));
    Object.defineProperty(items, key, { value: child.value });
  }
  const { value } = container;
  if (Array.isArray(value) && Array.isArray(items)) for (const item of items) value.push(item);
  // An assignment would treat the key "__proto__" specially.
  else if (value !== undefined) Object.defineProperties(value, Object.getOwnPropertyDescriptors(items));
  container.chunkStart = end + 1;
  container.value = value ?? items;
  delete container.child;
  return container.value;
}
