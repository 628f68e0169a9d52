import { rmSync } from "node:fs";
import { getErrorMessage } from "../../base/error.ts";
import { getEncryption, type NodeEncryption } from "../../model/network/encryption.ts";
import type { Desired } from "../desired.ts";
import { isTurnToRotate } from "../wireguard.ts";
import { wireguardPeers } from "../wireguard-config.ts";
import type { NetworkStack } from "./kernel/network-stack.ts";
import { SerialQueue } from "./serial-queue.ts";
import { type DeviceOptions, WireguardDevice } from "./wireguard-device.ts";
import { createKeyPair, type KeyPair, keepSecret, presharedKeys, readKeyPair } from "./wireguard-key.ts";
import { missingForWireguard } from "./wireguard-programs.ts";

export interface EncryptionOptions extends DeviceOptions {
  readonly log: (message: string, error?: unknown) => void;
  /** Whether containers are on an encrypted network, even on one that has been removed. */
  readonly isAttached: () => boolean;
}

/** After this many failures in a row managers are told, and move tasks away. */
const failuresMax = 3;
const slowRetryMs = 10_000;
/** How long this node waits in its turn for handshakes with those that have new keys: packets that wait for one would be lost. */
const rotationPauseMs = { least: 1_000, most: 12_000 } as const;

/**
 * This node's end of WireGuard: its key pair, and the device while anything is encrypted. A failure of the device is told to the managers
 * and not thrown, because plain networks go on without it.
 */
export class Encryption {
  readonly #options: EncryptionOptions;
  readonly #device: WireguardDevice;
  readonly #serial = new SerialQueue();
  #key: KeyPair | undefined;
  #desired: Desired | undefined;
  /** What the device was last set up from. */
  #inputs: string | undefined;
  #failure: { readonly count: number; readonly message: string; readonly at: number } | undefined;
  /** Since when it is this node's turn to replace its key. */
  #turnAt: number | undefined;
  #listener: (state: NodeEncryption) => void = () => {};

  constructor(options: EncryptionOptions) {
    this.#options = options;
    this.#device = new WireguardDevice(options);
    this.#key = readKeyPair(options.keyDir);
  }

  /** For the node's description. */
  state(): NodeEncryption {
    const [key, failure] = [this.#key, this.#failure];
    const problem = missingForWireguard() ?? (failure && failure.count >= failuresMax ? failure.message : "");
    return { problem, ...(key && { publicKey: key.publicKey, generation: key.generation }) };
  }

  /** Calls the listener when the state may have changed. */
  onState(listener: (state: NodeEncryption) => void): void {
    this.#listener = listener;
  }

  /** The namespace in which encrypted VXLANs must be created. */
  namespace(): Promise<NetworkStack> {
    return this.#serial.run(() => this.#device.namespace());
  }

  async apply(desired: Desired): Promise<void> {
    if (desired.self.encryption === undefined) return;
    this.#desired = desired;
    await this.#serial.run(() => this.#apply(desired));
  }

  /** To be asked regularly: whether apply() has something to do although the assignments are the same. */
  isDue(): boolean {
    if (this.#desired === undefined) return false;
    const failure = this.#failure;
    const isRetry = failure && (failure.count < failuresMax || performance.now() - failure.at >= slowRetryMs);
    if (this.#device.hasChanged() || isRetry) this.#inputs = undefined;
    return this.#inputs === undefined || this.#turnAt !== undefined || this.#isLeftOver(this.#desired);
  }

  /** Removes the device and the key when nothing is encrypted any more. The VXLANs must have left the namespace. */
  async removeIfUnused(): Promise<void> {
    if (this.#desired !== undefined && this.#isLeftOver(this.#desired)) await this.remove();
  }

  async remove(): Promise<void> {
    await this.#serial.run(() => this.#device.remove());
    rmSync(this.#options.keyDir, { recursive: true, force: true });
    this.#key = undefined;
    this.#inputs = undefined;
    this.#failure = undefined;
    this.#turnAt = undefined;
    this.#desired = undefined;
    this.#listener(this.state());
  }

  /** Ends this process's part. Traffic goes on. */
  close(): Promise<void> {
    return this.#serial.run(() => this.#device.close());
  }

  #isNeeded({ self, networks }: Desired): boolean {
    const isAssigned = [...networks.values()].some(({ isEncrypted }) => isEncrypted);
    return getEncryption(self) !== undefined || isAssigned || this.#options.isAttached();
  }

  #isLeftOver(desired: Desired): boolean {
    return (this.#key !== undefined || this.#failure !== undefined) && !this.#isNeeded(desired);
  }

  async #apply(desired: Desired): Promise<void> {
    const { self, peers } = desired;
    const settings = this.#isNeeded(desired) ? self.encryption : undefined;
    const rotates = settings !== undefined && (await this.#mayRotate(desired, settings.generation));
    const inputs = settings === undefined ? "" : JSON.stringify([settings, self.slice, peers]);
    if (this.#inputs === inputs && !rotates) return;
    this.#inputs = inputs;
    if (settings === undefined) return;
    const { port, generation, translatedTo } = settings;
    let key = this.#key;
    try {
      if (key === undefined || rotates) key = createKeyPair(this.#options.keyDir, generation);
      const missing = missingForWireguard();
      if (missing !== undefined) throw new Error(missing);
      const secret = keepSecret(this.#options.keyDir, settings.secret);
      const others =
        secret === undefined
          ? []
          : wireguardPeers(peers, { port, translatedTo, presharedKeyWith: presharedKeys(key, secret) });
      await this.#device.ensure({ privateKey: key.privateKey, port, peers: others }, self.slice);
      this.#failure = undefined;
    } catch (error) {
      this.#failed(error);
    }
    // Others learn of a key only when the device has it: a handshake that comes too early is repeated after five seconds.
    this.#key = key;
    this.#listener(this.state());
  }

  async #mayRotate({ self, peers }: Desired, generation: number): Promise<boolean> {
    const isOld = this.#key !== undefined && this.#key.generation !== generation;
    const now = performance.now();
    this.#turnAt = isOld && isTurnToRotate(self.slice, peers, generation) ? (this.#turnAt ?? now) : undefined;
    const waitedMs = now - (this.#turnAt ?? now);
    if (waitedMs < rotationPauseMs.least) return false;
    const rotated = new Set(peers.map(({ wireguard }) => wireguard?.generation === generation && wireguard.publicKey));
    const observed = await this.#device.observe().catch(() => undefined); // A broken device has no packets to lose.
    const isWaiting = observed?.peers.some(({ publicKey, hasAnswered }) => rotated.has(publicKey) && !hasAnswered);
    return !isWaiting || waitedMs >= rotationPauseMs.most;
  }

  #failed(error: unknown): void {
    const message = getErrorMessage(error);
    if (message !== this.#failure?.message) this.#options.log("this node cannot encrypt; trying again", error);
    this.#failure = { count: (this.#failure?.count ?? 0) + 1, message, at: performance.now() };
  }
}
