import { ipcLabel } from "../labels/container.ts";
import type { ContainerSpec } from "../service/spec.ts";
import { invalidField } from "./invalid-field.ts";

/** Throws INVALID for ulimits, sysctls and OOM settings that no kernel allows in a container. */
export function validateKernelSettings({ Ulimits = [], Sysctls = {}, OomScoreAdj = 0, Labels }: ContainerSpec): void {
  if (Math.abs(OomScoreAdj) > 1000) throw invalidField("OomScoreAdj", OomScoreAdj, "between -1000 and 1000");
  for (const limit of Ulimits) validateUlimit(limit);
  for (const name of Object.keys(Sysctls)) {
    if (!/^net[./][^./]/.test(name) && !isIpcSysctl(name) && !/^kernel[./]domainname$/.test(name)) {
      throw invalidField("Sysctls name", name, "a namespaced sysctl, such as net.*, fs.mqueue.* or kernel.shm*");
    }
    if (Labels?.[ipcLabel] === "host" && isIpcSysctl(name)) {
      throw invalidField(
        "Sysctls name",
        name,
        `set on the node instead, because the container has the label ${ipcLabel}: host`,
      );
    }
  }
}

function isIpcSysctl(name: string): boolean {
  return /^(?:fs[./]mqueue[./][^./]|kernel[./](?:msgmax|msgmnb|msgmni|sem|shmall|shmmax|shmmni|shm_rmid_forced)$)/.test(
    name,
  );
}

type Ulimit = NonNullable<ContainerSpec["Ulimits"]>[number];

function validateUlimit({ Name, Soft, Hard }: Ulimit): void {
  const name = Name.toLowerCase();
  if (!ulimits.has(name)) throw invalidField("Ulimits.Name", Name, `one of ${[...ulimits].join(", ")}`);
  if (toUnsigned(Soft) > toUnsigned(Hard)) {
    throw invalidField(`Ulimits.Soft of ${name}`, Soft, `at most the hard limit, ${Hard} (-1 means unlimited)`);
  }
  if (name === "nofile" && toUnsigned(Hard) > maxOpenFiles) {
    throw invalidField(
      "Ulimits.Hard of nofile",
      Hard,
      `between 0 and ${maxOpenFiles}; the number of open files cannot be unlimited`,
    );
  }
}

/** Converts a limit to unsigned, as the kernel does. -1 becomes the largest value and means unlimited. */
function toUnsigned(limit: number): bigint {
  return BigInt.asUintN(64, BigInt(limit));
}

/** The maximum value of the sysctl fs.nr_open, which limits the number of open files per process. */
const maxOpenFiles = 2_147_483_584n;

const ulimits: ReadonlySet<string> = new Set([
  ...["as", "core", "cpu", "data", "fsize", "locks", "memlock", "msgqueue", "nice", "nofile", "nproc", "rss"],
  ...["rtprio", "rttime", "sigpending", "stack"],
]);
