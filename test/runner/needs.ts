import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { dockerCliDirectory } from "../../deploy/setup/docker-cli.ts";
import { findDebianMirror } from "../../deploy/setup/newer-engine.ts";
import { requirements } from "../../deploy/setup/requirements.ts";
import { findMissing, inspectHost } from "../../deploy/setup/setup.ts";
import { hasLoginShell, hasMountNamespaces, hasNetworkNamespaces } from "./host.ts";
import { root } from "./step.ts";

/** The checks for the needs that are not a single package. */
const checks = {
  root: () => process.getuid?.() === 0,
  "network namespaces": () => hasNetworkNamespaces,
  "mount namespaces": () => hasMountNamespaces,
  // Only as root, Skein confines restic to a mount namespace, and inspects an HAProxy that runs as another user.
  "all capabilities if root": () => hasMountNamespaces || process.getuid?.() !== 0,
  "login shell": hasLoginShell,
  "lab packages": async () => (await inspectHost()).missing.length === 0,
  "docker CLI": () => existsSync(`${dockerCliDirectory}/docker`),
  "Debian mirror": () => findDebianMirror().then(Boolean, () => false),
} satisfies Record<string, () => boolean | Promise<boolean>>;

/** Something that a test needs from the host. */
export type Need = keyof typeof checks | keyof typeof requirements;

const kernelNeeds: readonly Need[] = ["root", "network namespaces"];
export const labNeeds: readonly Need[] = [...kernelNeeds, "lab packages", "docker CLI"];

/** A test file has its own needs, and the needs of every helper that it imports, directly or indirectly. */
export const needsByFile: Readonly<Record<string, readonly Need[]>> = {
  "cli/ssh/test/server.ts": ["ssh", "sshd", "login shell"],
  "dashboard/ui/test/browser.ts": ["chromium"],
  "deploy/examples/monitoring/alert-continuity.test.ts": ["prometheus"],
  "deploy/examples/monitoring/test/prometheus.ts": ["prometheus", "socat"],
  "deploy/examples/shop-libraries.long.ts": ["root"],
  "deploy/release/install-script.test.ts": ["curl"],
  "deploy/setup/debian-haproxy.ts": ["Debian mirror"],
  "deploy/try/test/image.ts": ["mmdebstrap", "Debian mirror", "curl"],
  "deploy/vm/kernel.ts": ["root", "qemu", "Debian mirror"],
  "ingress/io/failure-matrix.test.ts": kernelNeeds, // Destroying a connection needs CAP_NET_ADMIN.
  "ingress/io/haproxy-updates.test.ts": ["all capabilities if root"],
  "ingress/io/lua-sources.test.ts": ["luacheck"],
  "ingress/io/retry-after.test.ts": ["curl"],
  "ingress/io/test/harness.ts": ["haproxy"],
  "manager/features/ingress/acme/io/test/servers.ts": ["pebble"],
  "manager/features/ingress/acme/io/dns-orders.test.ts": ["knot"],
  "manager/features/ingress/public-dns/io/servers.test.ts": ["knot"],
  "overlay-net/io/doctor/neighbour-probes.test.ts": ["ip"],
  "overlay-net/io/host-variants.test.ts": ["Debian mirror"],
  "overlay-net/io/kernel/nft-context.test.ts": ["nft"],
  "overlay-net/io/kernel/nft-memory.test.ts": ["nft"],
  "overlay-net/io/mesh/failed-backends.long.ts": [...kernelNeeds, "Debian mirror"],
  "overlay-net/io/nft/sandboxes.test.ts": kernelNeeds,
  "overlay-net/io/nft/vip-scripts.test.ts": kernelNeeds,
  "overlay-net/io/overlay/return-path.long.ts": [...kernelNeeds, "Debian mirror"],
  "overlay-net/io/overlay/subnet-routes.test.ts": kernelNeeds,
  "test/cluster/recovery/full-disk.test.ts": ["root", "mount namespaces"],
  "test/cluster/security/cfssl.test.ts": ["cfssl"],
  "test/cluster/services/volume-move-faults.long.ts": ["root", "mount namespaces", "rsync"],
  "test/cluster/ssh/sudo.long.ts": ["root", "mount namespaces", "sudo"],
  "test/cluster/services/docker-exit-code.test.ts": ["docker CLI"],
  "test/cluster/ssh/transport.test.ts": ["docker CLI"],
  "test/differential/differential.long.ts": labNeeds,
  "test/docs/getting-started.long.ts": ["Debian mirror", "postgresql", "curl", "restic", "rsync", "haproxy", "age"],
  "test/docs/sops-recipe.long.ts": ["age"],
  "test/e2e/backup/lost-cluster.long.ts": ["Debian mirror", "postgresql", "curl", "restic", "rsync", "haproxy"],
  "test/e2e/backup/postgres-upgrade.long.ts": ["postgresql", "restic"],
  "test/e2e/databases/brokers/image.ts": ["Debian mirror"],
  "test/e2e/databases/drills/database-drills.long.ts": [
    "Debian mirror",
    "postgresql",
    "sqlite",
    "xfs",
    "curl",
    "restic",
    "rsync",
  ],
  "test/e2e/databases/image.ts": ["postgresql", "sqlite"],
  "test/e2e/databases/presets/servers.ts": [...kernelNeeds, "mount namespaces", "Debian mirror", "postgresql"],
  "test/e2e/databases/standby-clones.long.ts": ["xfs", "btrfs", "filefrag", "rsync"],
  "test/e2e/databases/standby-cost.long.ts": ["xfs", "rsync", "restic"],
  "test/e2e/databases/two-servers.long.ts": ["Debian mirror", "postgresql", "curl", "restic", "rsync", "haproxy"],
  "test/e2e/databases/patroni/shop.ts": ["Debian mirror", "postgresql", "restic"],
  "test/e2e/ingress/public-address.long.ts": ["knot", "unbound", "keepalived", "curl"],
  "test/e2e/monitoring/dashboard-deploys.long.ts": ["registry", "pebble", "haproxy", "curl"],
  "test/e2e/recovery/reboots.long.ts": ["curl", "haproxy"],
  "test/e2e/tools/ansible.long.ts": ["ansible", "dockerPy"],
  "test/e2e/upgrade/old-versions.long.ts": ["age"],
  "test/cluster/harness/standby-cluster.ts": ["restic", "rsync", "all capabilities if root"],
  "test/cluster/backup/stack.test.ts": ["restic", "mount namespaces"],
  "test/releases/volume-backups.test.ts": ["restic", "all capabilities if root"],
  "worker/features/backups/restic/ssh-errors.test.ts": ["restic", "ssh"],
  "worker/features/backups/test/node.ts": ["restic", "all capabilities if root"],
  "worker/features/moves/target.test.ts": ["rsync"],
  "worker/features/standby/snapshot.test.ts": ["rsync"],
};

export function listNeeds(file: string): readonly Need[] {
  const loaded = new Set([file]);
  // The loop also visits the files that it adds to the set.
  for (const path of loaded) for (const helper of listHelpers(path)) loaded.add(helper);
  // Unit tests import the lab's code without starting a lab.
  const usesLab = !file.endsWith(".test.ts") && loaded.has("deploy/lab/lab.ts");
  return [...new Set([...(usesLab ? labNeeds : []), ...[...loaded].flatMap((path) => needsByFile[path] ?? [])])];
}

const helpersByFile = new Map<string, readonly string[]>();

function listHelpers(file: string): readonly string[] {
  const helpers =
    helpersByFile.get(file) ??
    [...readFileSync(`${root}${file}`, "utf8").matchAll(/^import (?!type )[^;]*?"(\.[^"]+\.ts)";$/gm)]
      .map(([, path = ""]) => join(dirname(file), path))
      // A match can be sample code in a string, whose imports do not exist.
      .filter((path) => /(^|\/)test\/|^deploy\//.test(path) && existsSync(`${root}${path}`));
  helpersByFile.set(file, helpers);
  return helpers;
}

/** Returns the needs that this host does not meet. */
export async function findUnmetNeeds(needs: readonly Need[]): Promise<ReadonlySet<Need>> {
  const unmet = new Set<Need>();
  for (const need of new Set(needs)) {
    const isMet = hasCheck(need) ? await checks[need]() : (await findMissing([requirements[need]])).length === 0;
    if (!isMet) unmet.add(need);
  }
  return unmet;
}

function hasCheck(need: Need): need is keyof typeof checks {
  return need in checks;
}
