import { getErrorMessage } from "../../../base/error.ts";
import { runInSlices } from "../../../base/io/slices.ts";
import type { Pausable } from "../../../base/pausable.ts";
import { badRequest } from "../../../model/shared/error.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { Call } from "../call.ts";
import { parseJsonInChunks } from "./json-chunks.ts";

const chunkLength = 128 * 1024;
/** The results of `prepareJson` and `peekJson`. Each function returns the value, or throws. */
const preparedBodies = new WeakMap<Uint8Array, () => unknown>();

/** Parses the JSON body by Docker's rules, treating an empty body as an empty object. Throws BAD_REQUEST. */
export function readJson(call: Call): unknown {
  const type = call.headers["content-type"];
  if (type === undefined && call.body.length === 0) return {};
  if (!isJson(call)) throw badRequest(`unsupported Content-Type header (${type ?? ""}): must be 'application/json'`);
  const prepared = preparedBodies.get(call.body);
  // The body can outlive its request, and the caller may modify the value.
  preparedBodies.delete(call.body);
  if (prepared !== undefined) return prepared();
  const text = decode(call.body);
  if (text.trim() === "") return {};
  // Limit the nesting depth, because the parsed value is later processed recursively and could overflow the stack.
  if (isNestedTooDeeply(text)) throw toBadRequest(new RangeError());
  try {
    return JSON.parse(text);
  } catch (error) {
    throw toBadRequest(error);
  }
}

/** Like `readJson`, for a caller that leaves the value unchanged. The next `readJson` returns it without parsing. */
export function peekJson(call: Call): unknown {
  const value = readJson(call);
  preparedBodies.set(call.body, () => value);
  return value;
}

/** Like `readJson`, for a body that is known to be JSON. */
export function* parseJson(body: Uint8Array): Pausable<unknown> {
  const text = decode(body);
  try {
    return text.trim() === "" ? {} : yield* parseJsonInChunks(text, chunkLength, limits.jsonDepthMax);
  } catch (error) {
    throw toBadRequest(error);
  }
}

/** Parses a large body without blocking the event loop, so that the route's `readJson` returns at once. */
export async function prepareJson(call: Pick<Call, "headers" | "body">): Promise<void> {
  if (call.body.length <= chunkLength || !isJson(call) || preparedBodies.has(call.body)) return;
  try {
    const value = await runInSlices(parseJson(call.body));
    preparedBodies.set(call.body, () => value);
  } catch (error) {
    preparedBodies.set(call.body, () => {
      throw error;
    });
  }
}

function isJson({ headers }: Pick<Call, "headers">): boolean {
  return headers["content-type"]?.split(";")[0]?.trim().toLowerCase() === "application/json";
}

function decode(body: Uint8Array): string {
  return Buffer.from(body.buffer, body.byteOffset, body.length).toString("utf8");
}

function toBadRequest(error: unknown): Error {
  if (error instanceof RangeError)
    return badRequest(`invalid JSON: arrays and objects are nested more than ${limits.jsonDepthMax} levels deep`);
  const reason = getErrorMessage(error);
  const hasTrailingContent = reason.startsWith("Unexpected non-whitespace character after JSON");
  return badRequest(hasTrailingContent ? "unexpected content after JSON" : `invalid JSON: ${reason}`);
}

function isNestedTooDeeply(text: string): boolean {
  let depth = 0;
  let isInString = false;
  for (let at = 0; at < text.length && depth <= limits.jsonDepthMax; at += 1) {
    const character = text.charCodeAt(at);
    if (character === charCodes.quote) isInString = !isInString;
    else if (character === charCodes.backslash) at += 1;
    else if (isInString) continue;
    else if (character === charCodes.list || character === charCodes.object) depth += 1;
    else if (character === charCodes.listEnd || character === charCodes.objectEnd) depth -= 1;
  }
  return depth > limits.jsonDepthMax;
}

/**
 * The character codes of JSON punctuation. Comparing codes is fast, which matters because the depth check runs for
 * every request.
 */
const charCodes = { quote: 34, list: 91, backslash: 92, listEnd: 93, object: 123, objectEnd: 125 } as const;
