import { asArray, getField } from "../../../base/json.ts";
import type { Filters } from "../filters.ts";

/** Maps each port filter of `docker ps` to the field of `Ports` that the filter compares. */
const portFields = { publish: "PublicPort", expose: "PrivatePort" } as const;

/**
 * Returns a predicate for the `publish` and `expose` filters. As in Docker, a container matches if any of its ports
 * matches any filter value. Returns undefined if neither filter is set. Also returns undefined for an invalid value, so
 * that the engine reports the error.
 */
export function parsePortFilter(filters: Filters): ((container: unknown) => boolean) | undefined {
  const ranges = Object.entries(portFields).flatMap(([key, field]) =>
    (filters.get(key) ?? []).map((value) => {
      const [, first, last = first, protocol] = /^(\d+)(?:-(\d+))?(?:\/(\w*))?$/.exec(value) ?? [];
      return { field, first: Number(first), last: Number(last), protocol: protocol || "tcp" };
    }),
  );
  if (ranges.length === 0 || !ranges.every(({ first, last }) => first <= last && last <= 65_535)) return undefined;
  const matches = (port: unknown): boolean =>
    ranges.some(({ field, first, last, protocol }) => {
      const number = Number(getField(port, field) ?? 0);
      return getField(port, "Type") === protocol && number >= first && number <= last;
    });
  return (container) => asArray(getField(container, "Ports")).some(matches);
}
