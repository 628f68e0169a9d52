import { SkeinError } from "../../model/shared/error.ts";

interface LookupOptions<Row> {
  /** The object type for error messages, such as "service". */
  readonly kind: string;
  readonly rows: Iterable<Row>;
  readonly id: (row: Row) => string;
  readonly name: (row: Row) => string | undefined;
}

/** Finds a row by full ID, then by exact name, then by ID prefix. Throws NOT_FOUND or AMBIGUOUS. */
export function findByIdOrName<Row>(key: string, { kind, rows, id, name }: LookupOptions<Row>): Row {
  const nameMatches: Row[] = [];
  const prefixMatches: Row[] = [];
  for (const row of rows) {
    if (id(row) === key) return row;
    if (name(row) === key) nameMatches.push(row);
    if (key !== "" && id(row).startsWith(key)) prefixMatches.push(row);
  }
  const matches = nameMatches.length > 0 ? nameMatches : prefixMatches;
  const [match] = matches;
  if (match === undefined) throw new SkeinError("NOT_FOUND", { kind, name: key });
  if (matches.length > 1) throw new SkeinError("AMBIGUOUS", { kind, name: key, matches: String(matches.length) });
  return match;
}
