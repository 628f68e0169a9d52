import type { Clock, Random } from "../../base/clock.ts";
import { getErrorMessage } from "../../base/error.ts";
import { abortable } from "../../base/io/abortable.ts";
import { watchClockJumps } from "../../base/io/clock-jump.ts";
import { getApiChain } from "../../manager/ca/api-chain.ts";
import { generateKey } from "../../manager/ca/io/key.ts";
import { getValidity } from "../../manager/ca/io/validity.ts";
import { getNodeValidity, getRenewalRetryDelayMs, getRenewalTime } from "../../manager/ca/renewal.ts";
import { Notifier } from "../../manager/io/leader/notifier.ts";
import type { Credentials } from "../../manager/io/rpc/trust.ts";
import type { Store } from "../../manager/io/store.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import { getTrustedRoots } from "../../model/cluster/root-ca.ts";
import type { NodeId } from "../../model/shared/id.ts";
import type { Logger } from "../log.ts";
import type { MemoryCredentials } from "./memory-credentials.ts";

export interface SessionCertificateOptions {
  readonly nodeId: NodeId;
  readonly store: Pick<Store, "state" | "onCommit">;
  readonly memory: MemoryCredentials;
  /** Returns the manager's own certificate. An external CA may require this certificate. */
  readonly credentials: () => Credentials;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/**
 * While autolock is on, keeps a session certificate in memory. After a restart, this node's worker uses that
 * certificate to open a session with the leader while the manager is still locked. The certificate cannot be used for
 * anything else. Runs until the signal aborts.
 */
export async function maintainSessionCertificate(
  options: SessionCertificateOptions,
  signal: AbortSignal,
): Promise<void> {
  const { store, memory, clock, log } = options;
  const changes = new Notifier();
  const unsubscribe = store.onCommit((committed) => {
    // An empty list of changes means that a snapshot was installed.
    if (committed.length === 0 || committed.some(({ change }) => change.table === "cluster")) changes.notify();
  });
  let lastIssuance: { readonly roots: string; readonly renewAt: number } | undefined;
  let failures = 0;
  watchClockJumps(clock, signal, () => {
    lastIssuance = undefined;
    changes.notify();
  });
  /** Returns the time until the next renewal. */
  const reconcile = async (cluster: Cluster | undefined): Promise<number> => {
    if (cluster?.spec.EncryptionConfig.AutoLockManagers !== true) return Number.POSITIVE_INFINITY;
    const roots = getTrustedRoots(cluster);
    if (lastIssuance?.roots !== roots || lastIssuance.renewAt <= clock.now()) {
      const credentials = await abortable(sign(cluster, options), signal);
      if (!memory.write("session", credentials))
        log.warn("/run is not a tmpfs: this manager will be marked down while it is locked");
      // Renew at the earliest renewal time. A manager that restarts is locked and cannot renew the certificate, so the
      // certificate needs a long remaining lifetime.
      lastIssuance = { roots, renewAt: getRenewalTime(getValidity(credentials.certificate), 0) };
    }
    return Math.max(lastIssuance.renewAt - clock.now(), getRenewalRetryDelayMs(0));
  };
  while (!signal.aborted) {
    let delayMs: number;
    try {
      delayMs = await reconcile(store.state.cluster());
      failures = 0;
    } catch (error) {
      if (signal.aborted) break;
      log.warn("failed to issue the session certificate that this manager uses while locked", {
        error: getErrorMessage(error),
      });
      delayMs = getRenewalRetryDelayMs(failures);
      failures += 1;
    }
    await changes.wait(delayMs, signal);
  }
  unsubscribe();
}

async function sign(cluster: Cluster, options: SessionCertificateOptions): Promise<Credentials> {
  // Imported lazily, because these modules load the DER parser.
  const [{ createSigner: signerOf }, { createRequest }] = await Promise.all([
    import("../../manager/ca/io/signer.ts"),
    import("../../manager/ca/io/request.ts"),
  ]);
  const key = generateKey();
  const certificate = await signerOf(cluster, options).sign({
    nodeId: options.nodeId,
    clusterId: cluster.id,
    role: "locked",
    request: createRequest(key),
    validity: getNodeValidity(options.clock.now(), cluster.spec.CAConfig.NodeCertExpiry),
  });
  return { certificate: `${certificate.trimEnd()}\n${getApiChain(cluster)}`, key, root: getTrustedRoots(cluster) };
}
