import { isBase64 } from "../../base/bytes.ts";
import type { SecretOrConfigSpec } from "../service/secret.ts";
import { invalid, notImplemented, SkeinError } from "../shared/error.ts";
import { limits } from "../shared/limit.ts";
import { boundedString, keepZero, labels, objectSchema, readDocument, text } from "./schema.ts";

/** Parses the body of a request that creates or updates a secret or config. */
export function parseSecretOrConfigSpec(json: unknown): SecretOrConfigSpec {
  const spec = readDocument(secretOrConfigSpec, json);
  if (spec.Data !== undefined && !isBase64(spec.Data)) {
    throw new SkeinError("BAD_REQUEST", { reason: "invalid JSON: Data must be standard base64" });
  }
  if (spec.Driver !== undefined)
    throw notImplemented("Driver: external secret stores are not supported by this version");
  validateTemplating(spec.Templating);
  return spec;
}

/** Throws INVALID unless name and data are valid for a new secret or config. */
export function validateSecretOrConfigSpec(kind: "secret" | "config", spec: SecretOrConfigSpec): void {
  if (spec.Name === "") throw invalid("name must be provided");
  if (spec.Name.length > 64 || !/^[a-zA-Z0-9](?:[a-zA-Z0-9-_.]*[a-zA-Z0-9])?$/.test(spec.Name)) {
    throw invalid(
      "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]",
    );
  }
  const maxBytes = kind === "secret" ? limits.secretBytesMax : limits.configBytesMax;
  const bytes = getDecodedLength(spec.Data ?? "");
  if (bytes === 0 || bytes >= maxBytes) {
    throw invalid(`${kind} data must be larger than 0 and less than ${maxBytes} bytes`);
  }
}

/** Docker Swarm accepts any templating driver and then fails every task, so Skein rejects unknown drivers up front. */
function validateTemplating(templating: SecretOrConfigSpec["Templating"]): void {
  if (templating === undefined) return;
  if (templating.Name !== "golang") throw invalid(`Templating.Name: "${templating.Name}" is not "golang"`);
  if (templating.Options !== undefined) throw invalid("Templating.Options: golang templates take no options");
}

function getDecodedLength(data: string): number {
  const padding = data.endsWith("==") ? 2 : Number(data.endsWith("="));
  return (data.length / 4) * 3 - padding;
}

const driver = objectSchema<NonNullable<SecretOrConfigSpec["Driver"]>>(
  { Name: text, Options: labels },
  { defaults: { Name: "" } },
);

const secretOrConfigSpec = objectSchema<SecretOrConfigSpec>(
  {
    Name: text,
    Labels: keepZero(labels),
    Data: boundedString(limits.requestBytesMax),
    Driver: driver,
    Templating: driver,
  },
  { defaults: { Name: "", Labels: {} } },
);
