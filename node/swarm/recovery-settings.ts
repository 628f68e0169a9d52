import { assertPresent } from "../../base/assert.ts";
import { getErrorMessage } from "../../base/error.ts";
import type { InitRequest } from "../../manager/api/backend.ts";
import { prepareCa } from "../../manager/ca/io/prepare-root.ts";
import type { SignerOptions } from "../../manager/ca/io/signer.ts";
import type { Manager } from "../../manager/io/manager.ts";
import type { Cluster, SwarmSpec } from "../../model/cluster/cluster.ts";
import type { Availability } from "../../model/node/node.ts";
import { parseSwarmSpec, validateSwarmSpec } from "../../model/parse/swarm-spec.ts";
import { isSame } from "../../model/service/spec-equality.ts";
import { SkeinError } from "../../model/shared/error.ts";

/** The settings that a user passes to `swarm init --force-new-cluster`. They are applied to the recovered swarm. */
export interface RecoverySettings {
  readonly spec: SwarmSpec;
  readonly availability: Availability | undefined;
}

/** Merges the request into the swarm's current settings. Throws SkeinError for a setting that is invalid or cannot change. */
export async function prepareSettings(
  cluster: Cluster,
  request: InitRequest,
  signer: SignerOptions,
): Promise<RecoverySettings> {
  const {
    spec: sent = {},
    autolock,
    availability,
    dataPathPort,
    defaultAddressPool,
    subnetSize,
  } = request.explicit ?? {};
  requireUnchanged("--data-path-port", dataPathPort, cluster.dataPathPort);
  requireUnchanged("--default-addr-pool", defaultAddressPool, cluster.defaultAddressPool);
  requireUnchanged("--default-addr-pool-mask-length", subnetSize, cluster.subnetSize);
  const mergedSpec = parseSwarmSpec(sent, cluster.spec);
  validateSwarmSpec(mergedSpec, cluster.spec);
  const { config, root } = await prepareCa(cluster, mergedSpec.CAConfig, signer);
  if (root !== undefined) {
    const reason = "the root CA cannot be changed with --force-new-cluster: run `docker swarm ca --rotate` afterwards";
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  const AutoLockManagers = autolock ?? mergedSpec.EncryptionConfig.AutoLockManagers;
  const Labels = { ...cluster.spec.Labels, ...mergedSpec.Labels };
  return { spec: { ...mergedSpec, Labels, CAConfig: config, EncryptionConfig: { AutoLockManagers } }, availability };
}

/**
 * Throws if a flag would change an immutable setting. These settings cannot change because running containers and other
 * nodes depend on them.
 */
function requireUnchanged<Value>(flag: string, requested: Value | undefined, current: Value): void {
  if (requested === undefined || isSame(requested, current)) return;
  const reason = `${flag} cannot be changed with --force-new-cluster: omit the flag to keep the current value (${String(current)})`;
  throw new SkeinError("BAD_REQUEST", { reason });
}

/**
 * Commits the settings that differ from the swarm spec before the recovery (`before`). The recovered manager must be
 * the leader. Throws UNAVAILABLE.
 */
export async function applySettings(
  manager: Manager,
  { spec, availability, before }: RecoverySettings & { readonly before: SwarmSpec },
  signal: AbortSignal,
): Promise<void> {
  try {
    const leader = manager.leading();
    if (!isSame(spec, before)) {
      const { version } = assertPresent(leader.view().cluster(), "the cluster").meta;
      await leader.submit({ kind: "updateCluster", version, spec, newUnlockKey: leader.mintUnlockKey() }, signal);
    }
    const node = assertPresent(leader.view().node(manager.self), "the recovered node");
    if (availability === undefined || availability === node.spec.Availability) return;
    const updatedNodeSpec = { ...node.spec, Availability: availability };
    await leader.submit({ kind: "updateNode", id: node.id, version: node.meta.version, spec: updatedNodeSpec }, signal);
  } catch (error) {
    const fix = "set them with `swarm update` and `node update`";
    const reason = `recovered the swarm, but failed to apply the other flags: ${getErrorMessage(error)}; ${fix}`;
    throw new SkeinError("UNAVAILABLE", { reason }, error);
  }
}
