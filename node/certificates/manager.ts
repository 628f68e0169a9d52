import type { Clock, Random } from "../../base/clock.ts";
import { getErrorMessage } from "../../base/error.ts";
import { wait } from "../../base/io/wait.ts";
import { getValidity, hasSameKey } from "../../manager/ca/io/validity.ts";
import { getRenewalRetryDelayMs, type Validity } from "../../manager/ca/renewal.ts";
import { Trust } from "../../manager/io/rpc/trust.ts";
import type { Store } from "../../manager/io/store.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import { getSigningRoot, getTrustedRoots } from "../../model/cluster/root-ca.ts";
import type { Role } from "../../model/node/node.ts";
import type { LocalRoute } from "../../proto/local-route.ts";
import type { Logger } from "../log.ts";
import type { RaftIdentity } from "../state/identity.ts";
import type { IdentityStore } from "../state/identity-store.ts";
import { detectClockSkew } from "./clock-skew.ts";
import { type IssuedIdentity, renew } from "./enroll.ts";
import { RenewalScheduler } from "./renewal.ts";

export interface CertificateManagerOptions {
  readonly identity: IdentityStore;
  /** Returns the manager addresses to try. If this node is a manager, the list includes its own address. */
  readonly managers: () => readonly string[];
  /** Returns the other managers' addresses. If there are no other managers, returns this node's address. */
  readonly otherManagers: () => readonly string[];
  readonly route?: LocalRoute;
  /** Returns the cluster object from the local manager's state. Returns undefined on workers. */
  readonly cluster: () => Cluster | undefined;
  /** Called when a renewal returns a certificate for a different role. That certificate is discarded. */
  readonly onRoleChanged: (role: Role) => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Aborts when this node's swarm components stop. */
  readonly signal: AbortSignal;
}

/** Requests, stores and renews this node's certificate. */
export class CertificateManager {
  /** The TLS credentials of the stored certificate. */
  readonly trust: Trust;
  readonly renewal: RenewalScheduler;
  readonly #options: CertificateManagerOptions;
  #validity: (Validity & { readonly certificate: string }) | undefined;
  /** Resolves when the last queued certificate operation has finished. Never rejects. */
  #queue: Promise<void> = Promise.resolve();

  constructor(options: CertificateManagerOptions) {
    this.#options = options;
    const { identity, clock, random, log, signal } = options;
    const { certificate, key, root } = identity.current;
    this.trust = new Trust({ certificate, key, root }, options.route);
    this.renewal = new RenewalScheduler({
      identity: () => identity.current,
      renew: () => this.runExclusive(() => this.#renew()),
      detectClockSkew: () => this.#detectClockSkew(),
      clock,
      random,
      log,
      signal,
    });
  }

  /**
   * Whether the certificate is expired or not yet valid according to this host's clock. The clock itself may be wrong.
   */
  get isExpired(): boolean {
    const { notBefore, notAfter } = this.#currentValidity();
    const now = this.#options.clock.now();
    return notAfter < now || now < notBefore;
  }

  /** The error to show to users while `isExpired` is true. */
  get expiryMessage(): string {
    const { notBefore, notAfter } = this.#currentValidity();
    const [from, to] = [notBefore, notAfter].map((time) => new Date(time).toISOString().slice(0, 10));
    const { lastError } = this.renewal;
    const problem = `The node's certificate is expired or not yet valid (valid from ${from} to ${to})`;
    const message = `${problem}. This node is requesting a new certificate from the managers`;
    return lastError === undefined ? message : `${message}; the last attempt failed: ${lastError}`;
  }

  /**
   * Runs an operation that requests and stores a certificate, after all earlier operations have finished. Operations
   * must not overlap, because the managers record only a node's last two keys. With overlapping operations, the node
   * could store a key that the managers no longer have on record. The node would then be unable to prove its identity
   * after a certificate expiry or a CA rotation.
   */
  async runExclusive(operation: () => Promise<void>): Promise<void> {
    const done = this.#queue.then(operation);
    this.#queue = done.catch(() => undefined);
    await done;
  }

  /** Asks the other managers for a certificate with the node's desired role. Must be called inside `runExclusive`. */
  requestForRoleChange(): Promise<IssuedIdentity> {
    return renew(this.trust, this.#options.otherManagers(), this.#options.signal);
  }

  /**
   * Saves the certificate and starts using it. Must be called inside `runExclusive`. A manager keeps its Raft identity
   * unless `newRaft` is given. A worker has no Raft identity.
   */
  async install(issued: IssuedIdentity, newRaft?: RaftIdentity): Promise<void> {
    const { identity, signal } = this.#options;
    // Do not write the identity file after the node has stopped, because the node may already have joined another swarm
    // and reused the file.
    signal.throwIfAborted();
    await identity.update(({ raft: currentRaft, ...rest }) => {
      const raft = issued.role === "manager" ? (newRaft ?? currentRaft) : undefined;
      const managers = issued.managers.length > 0 ? issued.managers : rest.managers;
      return { ...rest, ...issued, ...(raft && { raft }), managers };
    });
    const { certificate, key, root } = issued;
    this.trust.renew({ certificate, key, root });
  }

  /**
   * Detects CA rotations from this manager's own copy of the cluster state. This works even while the node's worker has
   * no session with the leader.
   */
  watchRootCas(store: Pick<Store, "state" | "onCommit">): void {
    let lastSeenCluster: Cluster | undefined;
    const check = (): void => {
      const cluster = store.state.cluster();
      if (cluster === lastSeenCluster || cluster?.rootMoveMs === undefined) return;
      lastSeenCluster = cluster;
      this.renewal.setTrustedRoots({ roots: getTrustedRoots(cluster), spreadMs: cluster.rootMoveMs });
    };
    store.onCommit(check);
    check();
  }

  /** Renews the certificate immediately if its key was stored unencrypted before autolock was enabled. */
  async replaceExposedKey(): Promise<void> {
    const { identity, log, signal } = this.#options;
    const isKeyExposed = (): boolean => {
      const { lock, certificate } = identity.current;
      return lock?.exposedCertificate !== undefined && hasSameKey(lock.exposedCertificate, certificate);
    };
    for (let failures = 0; isKeyExposed(); failures += 1) {
      try {
        await this.runExclusive(async () => {
          if (isKeyExposed()) await this.#renewWithSameRole();
        });
      } catch (error) {
        signal.throwIfAborted();
        log.warn("failed to replace the certificate; retrying", { error: getErrorMessage(error) });
        await wait(getRenewalRetryDelayMs(failures), signal);
      }
    }
  }

  /** Cached, because every client request checks the validity, and parsing a certificate is slow. */
  #currentValidity(): Validity {
    const { certificate } = this.#options.identity.current;
    if (this.#validity?.certificate !== certificate) this.#validity = { certificate, ...getValidity(certificate) };
    return this.#validity;
  }

  #detectClockSkew(): Promise<string | undefined> {
    return detectClockSkew(this.#options.otherManagers().map(this.trust.route), this.#options.signal);
  }

  async #renew(): Promise<void> {
    if (this.isExpired) await this.#signLocally();
    await this.#renewWithSameRole();
  }

  /**
   * Renews the certificate. Throws if the node's role has changed, because a role change requests its own certificate.
   */
  async #renewWithSameRole(): Promise<void> {
    const { identity, managers, onRoleChanged, signal } = this.#options;
    const issued = await renew(this.trust, managers(), signal);
    if (issued.role === identity.current.role) return await this.install(issued);
    onRoleChanged(issued.role);
    throw new Error(`the node's role is changing to ${issued.role}`);
  }

  /**
   * Replaces a manager's expired certificate with a locally signed certificate. This is needed if all managers were
   * down until their certificates expired, because they could otherwise never connect to each other again.
   */
  async #signLocally(): Promise<void> {
    const { identity, log } = this.#options;
    const cluster = this.#options.cluster();
    const { nodeId, clusterId, role, key, certificate } = identity.current;
    if (cluster === undefined || role !== "manager" || getSigningRoot(cluster).key === "") return;
    // Check the clock first. If the certificate only appears expired because the clock is wrong, signing a new
    // certificate would hide the real problem.
    const clockSkew = await this.#detectClockSkew();
    if (clockSkew !== undefined) throw new Error(clockSkew);
    const { signOwnCertificate } = await import("./self-signing.ts");
    const subject = { nodeId, clusterId, role };
    const previous = { key, validity: getValidity(certificate) };
    const signedCertificate = await signOwnCertificate(subject, cluster, this.#options, previous);
    await this.install({ ...signedCertificate, ...subject, managers: [] });
    log.warn("the manager's certificate was no longer valid; signed a replacement locally");
  }
}
