import { nanosPerMs } from "../../base/clock.ts";
import type { CaConfig, ExternalCa } from "../cluster/cluster.ts";
import { invalid } from "../shared/error.ts";
import { boundedString, choice, count, type Field, integer, labels, list, objectSchema } from "./schema.ts";

const minCertExpiry = 3_600_000 * nanosPerMs;
/** Maximum lengths, in characters, of a PEM certificate or key and of a URL. */
const maxPemLength = 64 * 1024;
const maxUrlLength = 2_000;
const maxExternalCaCount = 10;

export const defaultCaConfig: CaConfig = { NodeCertExpiry: 90 * 24 * 3_600_000 * nanosPerMs };

const pem = boundedString(maxPemLength);

export const createCaConfigSchema = (defaults: CaConfig): Field<CaConfig> =>
  objectSchema<CaConfig>(
    {
      NodeCertExpiry: integer,
      ForceRotate: count,
      ExternalCAs: list(
        objectSchema<ExternalCa>(
          { Protocol: choice("cfssl"), URL: boundedString(maxUrlLength), Options: labels, CACert: pem },
          { defaults: { Protocol: "cfssl", URL: "" } },
        ),
        maxExternalCaCount,
      ),
      SigningCACert: pem,
      SigningCAKey: pem,
    },
    { defaults },
  );

/** Throws INVALID. The certificate contents are validated later, when they are used. */
export function validateCaConfig(config: CaConfig, _before: CaConfig | undefined): void {
  if (config.NodeCertExpiry < minCertExpiry) throw invalid("minimum certificate expiry time is: 1h0m0s");
  if (config.SigningCAKey !== undefined && config.SigningCACert === undefined) {
    throw invalid("CAConfig.SigningCAKey: the matching certificate is missing; pass it with --ca-cert");
  }
  for (const [position, { URL: url }] of (config.ExternalCAs ?? []).entries()) {
    if (/^https?:\/\/[^\s/]/.test(url)) continue;
    throw invalid(
      `CAConfig.ExternalCAs[${position}].URL: "${url}" is not a valid URL, such as https://ca.example/api/v1/cfssl/sign`,
    );
  }
}
