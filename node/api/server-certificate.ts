import { hostname, networkInterfaces } from "node:os";
import type { Duplex } from "node:stream";
import { setTimeout } from "node:timers/promises";
import type { Clock, Random } from "../../base/clock.ts";
import { getErrorMessage } from "../../base/error.ts";
import type { NodeBackend } from "../../manager/api/backend.ts";
import type { ServerCertificate } from "../../manager/api/http/tls-server.ts";
import { getApiChain } from "../../manager/ca/api-chain.ts";
import type { ServerNames, SignedServerCertificate } from "../../manager/ca/io/server-certificate.ts";
import { getRenewalRetryDelayMs, getRootValidity } from "../../manager/ca/renewal.ts";
import { splitNames, unavailableReasons } from "../../manager/io/rpc/api-relay.ts";
import type { Credentials } from "../../manager/io/rpc/trust.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import { getSigningRoot } from "../../model/cluster/root-ca.ts";
import { getPublicAddresses } from "../../model/http/public-address.ts";
import type { IssuedServerCertificate, MemoryCredentials } from "../autolock/memory-credentials.ts";
import type { Logger } from "../log.ts";
import { type ApiRelayTarget, openApiRelay } from "./relay-client.ts";

export interface ApiCertificateOptions {
  readonly node: Pick<NodeBackend, "appliedRows" | "onCommit" | "waitUntilSettled" | "state"> & {
    /** The node's credentials. Undefined outside a swarm. */
    readonly credentials: Credentials | undefined;
    readonly apiRelayTarget?: ApiRelayTarget | undefined;
    readonly memory?: MemoryCredentials;
  };
  /**
   * Whether --tlscacert is set. If so, a worker can authenticate some clients itself, so it does not relay connections
   * to a manager.
   */
  readonly hasClientCa: boolean;
  /** Additional names that the administrator has configured for this host. */
  readonly names: readonly string[];
  /** Replaces `os.networkInterfaces`, which blocks the process while containers start. */
  readonly listInterfaces?: () => Promise<NodeJS.Dict<readonly { readonly address: string }[]>>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** A certificate signed by the swarm's CA, or the reason why none is available. */
type CertificateLookupResult = { readonly subject: ServerNames } & (
  | { readonly certificate: ServerCertificate }
  | { readonly certificate?: undefined; readonly reason: string }
);

/**
 * How long the result of a certificate lookup is cached. Each lookup lists the host's addresses, which takes
 * milliseconds on a host with thousands of containers.
 */
const lookupCacheMs = 1_000;
/** The minimum interval between two identical warnings. */
const warningIntervalMs = 60_000;

/**
 * The API's server certificate. The swarm's CA signs it for all of the host's names and addresses. The certificate is
 * checked when a client connects, and is reissued if it is outdated or due for renewal. It is never written to disk.
 */
export class ApiCertificate {
  readonly #options: ApiCertificateOptions;
  #issuedCertificate: IssuedServerCertificate | undefined;
  #noticeCertificate: { readonly purpose: string; readonly certificate: ServerCertificate } | undefined;
  #lastLookup: { readonly lookup: CertificateLookupResult; readonly until: number } | undefined;
  #pendingLookup: Promise<CertificateLookupResult> | undefined;
  #retry = { failures: 0, at: 0 };
  #lastWarning: { readonly reason: string; readonly until: number } | undefined;

  constructor(options: ApiCertificateOptions) {
    this.#options = options;
    const { node } = options;
    this.#issuedCertificate = node.memory?.read("api");
    // With autolock, issue the certificate now instead of waiting for the first client, because a manager that restarts
    // is locked and cannot sign certificates.
    node.onCommit((changes) => {
      if (changes.length > 0 && !changes.some(({ change }) => change.table === "cluster")) return;
      void this.#issueIfAutolocked();
    });
  }

  async #issueIfAutolocked(): Promise<void> {
    const { node } = this.#options;
    // Wait until the node has finished creating or joining the swarm, because the node receives the cluster state
    // before it is able to sign certificates.
    while (node.state().local === "pending") await setTimeout(lookupCacheMs, undefined, { ref: false });
    if (node.appliedRows()?.cluster()?.spec.EncryptionConfig.AutoLockManagers === true) await this.#refresh();
  }

  /**
   * Returns the server certificate for a new connection. If this node has no certificate, returns a relay connection to
   * a manager instead, so that the manager can explain the problem to the client. If no manager is reachable, returns
   * an untrusted certificate that contains the explanation.
   */
  async current(): Promise<ServerCertificate | Duplex> {
    const { clock, node, hasClientCa } = this.#options;
    const cached =
      this.#lastLookup !== undefined && clock.monotonic() < this.#lastLookup.until
        ? this.#lastLookup.lookup
        : undefined;
    const lookup = cached?.certificate === undefined ? await this.#refresh() : cached;
    if (lookup.certificate !== undefined) return lookup.certificate;
    const target = node.appliedRows()?.cluster() === undefined ? node.apiRelayTarget : undefined;
    const authenticatesLocally = hasClientCa && target?.reason === "worker";
    const relay = target === undefined || authenticatesLocally ? undefined : await openApiRelay(target, lookup.subject);
    return relay ?? (await this.#getNoticeCertificate(lookup.reason, lookup.subject));
  }

  #refresh(): Promise<CertificateLookupResult> {
    this.#pendingLookup ??= this.#lookUpCertificate().then((lookup) => {
      this.#pendingLookup = undefined;
      this.#lastLookup = { lookup, until: this.#options.clock.monotonic() + lookupCacheMs };
      return lookup;
    });
    return this.#pendingLookup;
  }

  /** Never rejects. */
  async #lookUpCertificate(): Promise<CertificateLookupResult> {
    const { node, names, listInterfaces = networkInterfaces } = this.#options;
    await node.waitUntilSettled();
    const { credentials } = node;
    const { nodeAddress = "", clusterId, nodeId } = node.state();
    let subject: ServerNames = { names: [], addresses: [] };
    try {
      const addresses = Object.values(await listInterfaces()).flatMap((all = []) => all.map(({ address }) => address));
      // Behind 1:1 NAT, the public address is on no interface.
      const row = nodeId === undefined ? undefined : node.appliedRows()?.node(nodeId);
      subject = listServerNames(addresses, [nodeAddress, ...names, ...(row ? getPublicAddresses(row) : [])]);
      const cluster = node.appliedRows()?.cluster();
      if (cluster !== undefined && credentials !== undefined) {
        return { subject, certificate: await this.#getSwarmCertificate(cluster, subject, credentials) };
      }
    } catch (error) {
      return { subject, reason: `failed to issue a certificate for the API: ${getErrorMessage(error)}` };
    }
    // Fall back to the last issued certificate. Clients still trust that certificate even if this manager has since
    // been locked or demoted, or has left the swarm.
    const last = this.#issuedCertificate;
    if (last !== undefined && (clusterId ?? last.clusterId) === last.clusterId && this.#isValid(last)) {
      return { subject, certificate: last };
    }
    const target = node.apiRelayTarget;
    return { subject, reason: target === undefined ? notInSwarmMessage : unavailableReasons[target.reason] };
  }

  async #getNoticeCertificate(reason: string, subject: ServerNames): Promise<ServerCertificate> {
    this.#warnUntrusted(reason);
    const purpose = JSON.stringify([reason, subject]);
    if (this.#noticeCertificate?.purpose === purpose) return this.#noticeCertificate.certificate;
    const { clock, random } = this.#options;
    const { createNoticeCertificate } = await import("../../manager/ca/io/certificate.ts");
    const certificate = createNoticeCertificate(reason, { ...subject, validity: getRootValidity(clock.now()) }, random);
    this.#noticeCertificate = { purpose, certificate };
    return certificate;
  }

  async #getSwarmCertificate(
    cluster: Cluster,
    subject: ServerNames,
    credentials: Credentials,
  ): Promise<ServerCertificate> {
    const { clock, log, node } = this.#options;
    const purpose = JSON.stringify([subject, getSigningRoot(cluster).certificate, getApiChain(cluster)]);
    const previous =
      this.#issuedCertificate?.clusterId === cluster.id && this.#isValid(this.#issuedCertificate)
        ? this.#issuedCertificate
        : undefined;
    if (previous?.purpose === purpose && clock.now() < previous.renewAt) return previous;
    if (previous !== undefined && clock.monotonic() < this.#retry.at) return previous;
    try {
      this.#issuedCertificate = {
        ...(await this.#sign(cluster, subject, credentials)),
        clusterId: cluster.id,
        purpose,
      };
      this.#retry = { failures: 0, at: 0 };
      node.memory?.write("api", this.#issuedCertificate);
      log.info("issued a new API certificate", { ...subject });
      return this.#issuedCertificate;
    } catch (error) {
      if (previous === undefined) throw error;
      const { failures } = this.#retry;
      this.#retry = { failures: failures + 1, at: clock.monotonic() + getRenewalRetryDelayMs(failures) };
      log.warn("failed to renew the API certificate; keeping the current certificate", {
        error: getErrorMessage(error),
      });
      return previous;
    }
  }

  async #sign(cluster: Cluster, subject: ServerNames, credentials: Credentials): Promise<SignedServerCertificate> {
    // Imported lazily, because it loads the DER parser.
    const { signServerCertificate } = await import("../../manager/ca/io/server-certificate.ts");
    return await signServerCertificate(cluster, subject, { ...this.#options, credentials: () => credentials });
  }

  #isValid({ notBefore = 0, notAfter }: IssuedServerCertificate): boolean {
    const now = this.#options.clock.now();
    return notBefore <= now && now < notAfter;
  }

  #warnUntrusted(reason: string): void {
    const now = this.#options.clock.monotonic();
    if (this.#lastWarning?.reason === reason && now < this.#lastWarning.until) return;
    this.#lastWarning = { reason, until: now + warningIntervalMs };
    this.#options.log.warn("the API has no trusted certificate", { reason });
  }
}

const notInSwarmMessage =
  "this node is not part of a swarm: create or join a swarm, or start skeind with --tlscert and --tlskey";

/** Returns the names and addresses that clients may use to connect to this host. */
function listServerNames(hostAddresses: readonly string[], extraNames: readonly string[]): ServerNames {
  // Skip link-local addresses. They change with every container, and a certificate cannot say which interface they
  // belong to.
  const stableAddresses = hostAddresses.filter((address) => !/^fe[89ab]/i.test(address));
  return splitNames([hostname(), "localhost", "127.0.0.1", "::1", ...stableAddresses, ...extraNames]);
}
