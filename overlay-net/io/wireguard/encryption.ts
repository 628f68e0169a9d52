import { rmSync } from "node:fs";
import { getErrorMessage } from "../../../base/error.ts";
import { getEncryption, type NodeEncryption } from "../../../model/network/encryption.ts";
import type { PeerItem } from "../../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { buildWireguardPeers } from "../../wireguard/config.ts";
import { getTunnelAddress, getTunnelNamespacePath, isNextToRotate } from "../../wireguard/tunnel.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";
import { SerialQueue } from "../serial-queue.ts";
import { findMissingPrerequisite } from "./commands.ts";
import { type DeviceOptions, WireguardDevice } from "./device.ts";
import {
  adoptKeys,
  createKeyPair,
  createPresharedKeyDeriver,
  type KeyPair,
  moveKeys,
  persistSecret,
  readKeyPair,
} from "./keys.ts";
import { PhaseReport } from "./phase-report.ts";

export interface MemoryKeys {
  /** A directory on a tmpfs. The previous version keeps its keys there too. */
  readonly directory: string;
  /** Returns whether the keys must stay off the disk. */
  isRequired(): boolean;
}

export interface EncryptionOptions extends DeviceOptions {
  readonly memoryKeys?: MemoryKeys | undefined;
  readonly log: (message: string, error?: unknown) => void;
  /**
   * Returns whether any container is attached to an encrypted network, even if that network has been removed from the
   * swarm.
   */
  readonly isAttached: () => boolean;
}

/** After this many consecutive failures, the node reports the problem and the managers move its tasks away. */
const maxFailures = 3;
const retryIntervalAfterMaxFailuresMs = 10_000;
/**
 * The minimum and maximum delay before this node rotates its key. During the delay, the node completes its handshakes
 * with peers that have already rotated their keys. Without the delay, packets that are queued for those handshakes
 * would be lost.
 */
const rotationDelayMs = { least: 1_000, most: 12_000 } as const;

/**
 * Manages this node's WireGuard key pair and device. The device exists only while some traffic is encrypted. If the
 * device fails, the class reports the failure to the managers instead of throwing, because unencrypted networks still
 * work.
 */
export class Encryption {
  readonly phase = new PhaseReport(
    (peer) => this.#probe(peer),
    () => this.#listener(this.state()),
  );
  readonly #options: EncryptionOptions;
  readonly #device: WireguardDevice;
  readonly #queue = new SerialQueue();
  #key: KeyPair | undefined;
  #keyDir: string | undefined;
  #desired: DesiredDataPlane | undefined;
  /** The inputs of the last device configuration. */
  #inputs: string | undefined;
  #failure: { readonly count: number; readonly message: string; readonly at: number } | undefined;
  /** The time when it became this node's turn to rotate its key. */
  #rotationEligibleAt: number | undefined;
  #listener: (state: NodeEncryption) => void = () => {};

  constructor(options: EncryptionOptions) {
    this.#options = options;
    this.#device = new WireguardDevice(options);
    this.#key = readKeyPair(this.#placeKeys());
  }

  /** Returns the encryption status that the node reports to the managers. */
  state(): NodeEncryption {
    const [key, failure] = [this.#key, this.#failure];
    const problem = findMissingPrerequisite() ?? (failure && failure.count >= maxFailures ? failure.message : "");
    return { problem, ...(key && { publicKey: key.publicKey, generation: key.generation }), ...this.phase.current };
  }

  /** Calls the listener when the state may have changed. */
  onState(listener: (state: NodeEncryption) => void): void {
    this.#listener = listener;
  }

  /** The namespace in which encrypted VXLANs must be created. */
  namespace(): Promise<NetworkStack> {
    return this.#queue.run(() => this.#device.namespace());
  }

  async apply(desired: DesiredDataPlane): Promise<void> {
    if (desired.self.encryption === undefined) return;
    this.#desired = desired;
    await this.#queue.run(() => this.#apply(desired));
  }

  /** Returns whether apply() has work to do even though the assignments are unchanged. Call this regularly. */
  isDue(): boolean {
    if (this.#desired === undefined) return false;
    if (this.#key !== undefined && this.#selectKeyDir() !== this.#keyDir) this.#inputs = undefined;
    const failure = this.#failure;
    const shouldRetry =
      failure && (failure.count < maxFailures || performance.now() - failure.at >= retryIntervalAfterMaxFailuresMs);
    if (this.#device.hasChanged() || shouldRetry) this.#inputs = undefined;
    return this.#inputs === undefined || this.#rotationEligibleAt !== undefined || this.#hasUnusedState(this.#desired);
  }

  /**
   * Removes the WireGuard device and the key once no traffic is encrypted. The encrypted VXLAN interfaces must be
   * removed first.
   */
  async removeIfUnused(): Promise<void> {
    if (this.#desired !== undefined && this.#hasUnusedState(this.#desired)) await this.remove();
  }

  async remove(): Promise<void> {
    await this.#queue.run(() => this.#device.remove());
    const { keyDir, memoryKeys } = this.#options;
    for (const directory of [memoryKeys?.directory ?? keyDir, keyDir])
      rmSync(directory, { recursive: true, force: true });
    this.#key = undefined;
    this.#keyDir = undefined;
    this.#inputs = undefined;
    this.#failure = undefined;
    this.#rotationEligibleAt = undefined;
    this.#desired = undefined;
    this.#listener(this.state());
  }

  /** Releases this process's resources. The device stays in place, so traffic keeps flowing. */
  close(): Promise<void> {
    return this.#queue.run(() => this.#device.close());
  }

  #selectKeyDir(): string {
    const { keyDir, memoryKeys } = this.#options;
    return memoryKeys?.isRequired() ? memoryKeys.directory : keyDir;
  }

  /** Returns the directory of the keys, after moving them there if necessary. */
  #placeKeys(): string {
    const { keyDir, memoryKeys } = this.#options;
    const selected = this.#selectKeyDir();
    if (memoryKeys !== undefined && selected !== this.#keyDir) {
      if (selected === keyDir) adoptKeys(memoryKeys.directory, keyDir);
      else moveKeys(keyDir, selected);
    }
    this.#keyDir = selected;
    return selected;
  }

  /** A response proves that packets pass in both directions. */
  async #probe({ slice, wireguard }: PeerItem): Promise<boolean> {
    if (wireguard === undefined) return false;
    const { checkReachable } = await import("../doctor/probes.ts");
    await checkReachable(getTunnelAddress(slice), getTunnelNamespacePath(this.#options.directory));
    return true;
  }

  #isNeeded({ self, networks }: DesiredDataPlane): boolean {
    const isAssigned = [...networks.values()].some(({ isEncrypted }) => isEncrypted);
    return getEncryption(self) !== undefined || isAssigned || this.#options.isAttached();
  }

  #hasUnusedState(desired: DesiredDataPlane): boolean {
    return (this.#key !== undefined || this.#failure !== undefined) && !this.#isNeeded(desired);
  }

  async #apply(desired: DesiredDataPlane): Promise<void> {
    const { self, peers } = desired;
    const settings = this.#isNeeded(desired) ? self.encryption : undefined;
    const shouldRotate = settings !== undefined && (await this.#mayRotate(desired, settings.generation));
    const inputs = settings === undefined ? "" : JSON.stringify([settings, self.slice, peers]);
    if (this.#inputs === inputs && !shouldRotate) return;
    this.#inputs = inputs;
    if (settings === undefined) return;
    const { port, generation, translatedTo } = settings;
    let key = this.#key;
    try {
      const keyDir = this.#placeKeys();
      if (key === undefined || shouldRotate) key = createKeyPair(keyDir, generation);
      const missingPrerequisite = findMissingPrerequisite();
      if (missingPrerequisite !== undefined) throw new Error(missingPrerequisite);
      const secret = persistSecret(keyDir, settings.secret);
      const peerConfigs =
        secret === undefined
          ? []
          : buildWireguardPeers(peers, {
              port,
              translatedTo,
              getPresharedKey: createPresharedKeyDeriver(key, secret),
            });
      await this.#device.ensure({ privateKey: key.privateKey, port, peers: peerConfigs }, self.slice);
      this.#failure = undefined;
    } catch (error) {
      this.#recordFailure(error);
    }
    // Report the public key only after the device has switched to the new key. Otherwise a peer could start a handshake
    // too early, and would then have to wait five seconds before retrying.
    this.#key = key;
    this.#listener(this.state());
  }

  async #mayRotate({ self, peers }: DesiredDataPlane, generation: number): Promise<boolean> {
    const isKeyOutdated = this.#key !== undefined && this.#key.generation !== generation;
    const now = performance.now();
    this.#rotationEligibleAt =
      isKeyOutdated && isNextToRotate(self.slice, peers, generation) ? (this.#rotationEligibleAt ?? now) : undefined;
    const waitedMs = now - (this.#rotationEligibleAt ?? now);
    if (waitedMs < rotationDelayMs.least) return false;
    const rotatedPublicKeys = new Set(
      peers.map(({ wireguard }) => wireguard?.generation === generation && wireguard.publicKey),
    );
    // If the device cannot be read, rotate the key anyway. A broken device carries no traffic, so no packets can be
    // lost.
    const observed = await this.#device.observe().catch(() => undefined);
    const hasPendingHandshake = observed?.peers.some(
      ({ publicKey, hasHandshake }) => rotatedPublicKeys.has(publicKey) && !hasHandshake,
    );
    return !hasPendingHandshake || waitedMs >= rotationDelayMs.most;
  }

  #recordFailure(error: unknown): void {
    const message = getErrorMessage(error);
    if (message !== this.#failure?.message) this.#options.log("failed to set up WireGuard encryption; retrying", error);
    this.#failure = { count: (this.#failure?.count ?? 0) + 1, message, at: performance.now() };
  }
}
