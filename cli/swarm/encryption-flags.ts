import type { Labels } from "../../model/cluster/meta.ts";
import type { encryptionLabels } from "../../model/network/encryption.ts";
import { present, type Values, whole } from "../flag.ts";
import { withKey } from "../text/words.ts";

/** Settings of encryption between nodes, for init and update. */
export const encryptionFlags = {
  encrypt: present("Encrypt the mesh and all new overlays, or with =false stop it"),
  "encryption-port": whole("UDP port for encrypted traffic (default: the data path's port + 1)"),
};

type Asked = Values<typeof encryptionFlags> & { readonly "rotate-encryption-keys"?: boolean | undefined };

const names: typeof encryptionLabels = {
  everything: "skein.encrypt",
  port: "skein.encryption-port",
  generation: "skein.encryption-generation",
};

/** The swarm's labels with the changes that the flags ask for; the same object if they ask for none. */
export function changedLabels(before: Labels | null, asked: Asked): Labels | null {
  const next = Number(before?.[names.generation] ?? 0) + 1;
  const changes = {
    ...withKey(names.everything, asked.encrypt?.toString()),
    ...withKey(names.port, asked["encryption-port"]?.toString()),
    ...(asked["rotate-encryption-keys"] === true && { [names.generation]: `${next}` }),
  };
  return Object.keys(changes).length === 0 ? before : { ...before, ...changes };
}
