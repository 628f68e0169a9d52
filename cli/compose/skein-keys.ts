import { fail, inside, type Place } from "./place.ts";
import type { Shape } from "./shape.ts";
import { isMapping } from "./tree.ts";

type Labels = Readonly<Record<string, string>>;

/**
 * Flattens a service's `x-skein` to dotted keys: {restart: {max-delay: 2m}} becomes "restart.max-delay". The managers
 * validate the names and values.
 */
export const skeinKeys: Shape<Labels> = (value, place) => {
  if (!isMapping(value)) return fail(place, "must be a mapping such as {restart: {max-delay: 2m}}");
  return Object.fromEntries(flattened(value, "", place));
};

/** Converts flattened `x-skein` keys to service labels. */
export function skeinLabels(keys: Labels | undefined): Labels {
  return Object.fromEntries(Object.entries(keys ?? {}).map(([key, value]) => [`skein.${key}`, value]));
}

function flattened(mapping: object, prefix: string, place: Place): readonly (readonly [string, string])[] {
  return Object.entries(mapping).flatMap(([key, value]: [string, unknown]) => {
    const at = inside(place, key);
    if (isMapping(value)) return flattened(value, `${prefix}${key}.`, at);
    if (!["string", "number", "boolean"].includes(typeof value))
      return fail(at, "must be a string, a number or a mapping");
    return [[`${prefix}${key}`, String(value)] as const];
  });
}
