import type { Labels } from "../../model/cluster/meta.ts";
import type { encryptionLabels } from "../../model/network/encryption.ts";
import { present, type Values, whole } from "../flag.ts";
import { withKey } from "../text/words.ts";

/** Traffic encryption flags shared by `swarm init` and `swarm update`. */
export const encryptionFlags = {
  encrypt: present("Encrypt the routing mesh and all new overlay networks (true|false)"),
  "encryption-port": whole("UDP port for encrypted traffic (default: data path port + 1)"),
};

type Asked = Values<typeof encryptionFlags> & { readonly "rotate-encryption-keys"?: boolean | undefined };

const names: typeof encryptionLabels = {
  everything: "skein.encrypt",
  port: "skein.encryption-port",
  generation: "skein.encryption-generation",
};

/** Applies the flags to the swarm's labels. Returns the same object if no flag is set. */
export function changedLabels(before: Labels | null, asked: Asked): Labels | null {
  const next = Number(before?.[names.generation] ?? 0) + 1;
  const changes = {
    ...withKey(names.everything, asked.encrypt?.toString()),
    ...withKey(names.port, asked["encryption-port"]?.toString()),
    ...(asked["rotate-encryption-keys"] === true && { [names.generation]: `${next}` }),
  };
  return Object.keys(changes).length === 0 ? before : { ...before, ...changes };
}
