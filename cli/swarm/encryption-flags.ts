import { optionalField } from "../../client/text/strings.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import type { encryptionLabels } from "../../model/network/encryption.ts";
import { boolFlag, type FlagValues, uintFlag } from "../flag.ts";

/** Traffic encryption flags shared by `swarm init` and `swarm update`. */
export const encryptionFlags = {
  encrypt: boolFlag("Encrypt all traffic between nodes (true|false; default: if they use public addresses)"),
  "encryption-port": uintFlag("UDP port for encrypted traffic (default: data path port + 1)"),
};

type EncryptionFlagValues = FlagValues<typeof encryptionFlags> & {
  readonly "rotate-encryption-keys"?: boolean | undefined;
};

const labelNames: typeof encryptionLabels = {
  everything: "skein.encrypt",
  port: "skein.encryption-port",
  generation: "skein.encryption-generation",
};

/** Applies the flags to the swarm's labels. Returns the same object if no flag is set. */
export function applyEncryptionFlags(before: Labels | null, values: EncryptionFlagValues): Labels | null {
  const next = Number(before?.[labelNames.generation] ?? 0) + 1;
  const changes = {
    ...optionalField(labelNames.everything, values.encrypt?.toString()),
    ...optionalField(labelNames.port, values["encryption-port"]?.toString()),
    ...(values["rotate-encryption-keys"] === true && { [labelNames.generation]: `${next}` }),
  };
  return Object.keys(changes).length === 0 ? before : { ...before, ...changes };
}
