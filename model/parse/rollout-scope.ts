import type { RolloutScope } from "../api/rollout-responses.ts";
import { invalid } from "../shared/error.ts";
import { count, flag, keepZero, list, objectSchema, readDocument, text } from "./schema.ts";

type Scope = { readonly [Key in keyof RolloutScope]: NonNullable<RolloutScope[Key]> };

const scopes = list(
  objectSchema<Scope>(
    {
      id: text,
      previousUpdateStartTime: text,
      isRollback: flag,
      ignoresReleaseAndCanary: flag,
      restoredSlot: keepZero(count),
      restoredAt: text,
    },
    { defaults: { id: "" } },
  ),
);

export function parseRolloutScopes(json: string | null): readonly RolloutScope[] {
  try {
    return readDocument(scopes, JSON.parse(json ?? "[]"));
  } catch (error) {
    throw error instanceof SyntaxError ? invalid("the query parameter scope must be a JSON list") : error;
  }
}
