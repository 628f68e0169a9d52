import { invalid, SkeinError } from "../../base/error.ts";
import { voterLabel } from "../../base/voter-label.ts";
import { ingressLabel } from "../http/ingress-node.ts";
import { maxPublicAddresses, parsePublicAddresses, publicAddressLabel } from "../http/public-address.ts";
import {
  type Availability,
  drainLabel,
  imageLimitLabel,
  type NodeSpec,
  parsePercentage,
  type Role,
} from "../node/node.ts";
import { keepZero, labels, objectSchema, readDocument, text } from "./schema.ts";

/** Parses and validates the body of `POST /nodes/{id}/update`. Role and availability are required, as in Docker. */
export function parseNodeSpec(json: unknown): NodeSpec {
  const raw = readDocument(rawSpecSchema, json);
  const { Name } = raw;
  const drainLabelValue = raw.Labels[drainLabel];
  if (drainLabelValue !== undefined && drainLabelValue !== "now")
    throw invalid(`label ${drainLabel}: invalid value "${drainLabelValue}"; the only valid value is "now"`);
  for (const label of [ingressLabel, voterLabel]) {
    const value = raw.Labels[label];
    if (value !== undefined && value !== "true" && value !== "false")
      throw invalid(`label ${label}: "${value}" must be "true" or "false"`);
  }
  const addresses = raw.Labels[publicAddressLabel];
  if (addresses !== undefined && parsePublicAddresses(addresses) === undefined) {
    throw invalid(
      `label ${publicAddressLabel}: "${addresses}" must list up to ${maxPublicAddresses} routable IP addresses, such as 203.0.113.11,2001:db8::11`,
    );
  }
  const limit = raw.Labels[imageLimitLabel];
  if (limit !== undefined && parsePercentage(limit) === undefined) {
    throw invalid(`label ${imageLimitLabel}: "${limit}" is not a percentage such as 85%`);
  }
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

interface RawSpec {
  readonly Name?: string;
  readonly Labels: NodeSpec["Labels"];
  readonly Role: string;
  readonly Availability: string;
}

const rawSpecSchema = objectSchema<RawSpec>(
  { Name: text, Labels: keepZero(labels), Role: text, Availability: text },
  { defaults: { Labels: {}, Role: "", Availability: "" } },
);
