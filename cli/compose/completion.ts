import { ignoredKeys } from "./keys.ts";
import { attempt, nameOf, newNotes, type Path, type Place } from "./place.ts";
import { compose } from "./schema.ts";

/**
 * Returns the keys or enum values allowed at this path. They are collected by running the schema on a file that
 * contains only this path, so there is no second list to maintain.
 */
export function choicesAt(path: Path, kind: "key" | "value"): readonly string[] {
  const found = new Set<string>();
  const place: Place = {
    path: [],
    source: {
      ...newNotes(),
      file: "",
      path: "/",
      directory: "/",
      variables: {},
      replaced: [],
      readText: () => undefined,
      locate: () => ({ line: 1, column: 1, depth: 0 }),
      onChoice: (at, offered, words) => {
        if (offered === kind && nameOf(at) === nameOf(path)) for (const word of words) found.add(word);
      },
    },
  };
  const file = path.reduceRight<unknown>(
    (inner, key) => (typeof key === "number" ? Array.from({ length: key + 1 }, () => inner) : { [key]: inner }),
    kind === "key" ? {} : "?",
  );
  attempt(place, () => compose(file, place));
  const useless = path.length === 2 && path[0] === "services" ? ignoredKeys : [""];
  return [...found].filter((word) => !useless.includes(word));
}
