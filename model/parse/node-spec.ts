import { nodeLabels } from "../labels/table/cluster.ts";
import { validateValues } from "../labels/table/read.ts";
import type { Availability, NodeSpec, Role } from "../node/node.ts";
import { SkeinError } from "../shared/error.ts";
import { keepZero, labels, objectSchema, readDocument, text } from "./schema.ts";

/** Parses and validates the body of `POST /nodes/{id}/update`. Role and availability are required, as in Docker. */
export function parseNodeSpec(json: unknown): NodeSpec {
  const raw = readDocument(rawSpecSchema, json);
  const { Name } = raw;
  validateValues(nodeLabels, raw.Labels);
  return {
    ...(Name !== undefined && { Name }),
    Labels: raw.Labels,
    Role: parseEnum<Role>("Role", raw.Role, ["worker", "manager"]),
    Availability: parseEnum<Availability>("Availability", raw.Availability, ["active", "pause", "drain"]),
  };
}

/** Parses the availability in a join or init request. An empty string means active. */
export function parseAvailability(value: string): Availability {
  return value === "" ? "active" : parseEnum<Availability>("Availability", value, ["active", "pause", "drain"]);
}

function parseEnum<Word extends string>(field: string, value: string, allowedValues: readonly Word[]): Word {
  const matchingValue = allowedValues.find((candidate) => candidate === value.toLowerCase());
  if (matchingValue === undefined) throw new SkeinError("BAD_REQUEST", { reason: `invalid ${field}: "${value}"` });
  return matchingValue;
}

const rawSpecSchema = objectSchema(
  { Name: text, Labels: keepZero(labels), Role: text, Availability: text },
  { defaults: { Labels: {}, Role: "", Availability: "" } },
);
