import { childLocation, fail, type SourceLocation } from "../source-location.ts";
import { isMapping } from "../tree.ts";
import type { Parser } from "./parsers.ts";

type Labels = Readonly<Record<string, string>>;

/**
 * Flattens a service's `x-skein` to dotted keys: {restart: {max-delay: 2m}} becomes "restart.max-delay". The managers
 * validate the names and values.
 */
export const skeinKeys: Parser<Labels> = (value, location) => {
  if (!isMapping(value)) return fail(location, "must be a mapping such as {restart: {max-delay: 2m}}");
  return Object.fromEntries(flattenKeys(value, "", location));
};

/** Converts flattened `x-skein` keys to service labels. */
export function toSkeinLabels(keys: Labels | undefined): Labels {
  return Object.fromEntries(Object.entries(keys ?? {}).map(([key, value]) => [`skein.${key}`, value]));
}

function flattenKeys(
  mapping: object,
  prefix: string,
  location: SourceLocation,
): readonly (readonly [string, string])[] {
  return Object.entries(mapping).flatMap(([key, value]: [string, unknown]) => {
    const keyLocation = childLocation(location, key);
    if (isMapping(value)) return flattenKeys(value, `${prefix}${key}.`, keyLocation);
    if (!["string", "number", "boolean"].includes(typeof value))
      return fail(keyLocation, "must be a string, a number or a mapping");
    return [[`${prefix}${key}`, String(value)] as const];
  });
}
