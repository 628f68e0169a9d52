import { createSocket } from "node:dgram";
import { once } from "node:events";
import { notificationGroups } from "../../netlink/notifications.ts";
import { diffConfig, parseDump, type WireguardConfig } from "../../wireguard/config.ts";
import { getTunnelAddress, getTunnelNamespacePath, wireguardLink as link } from "../../wireguard/tunnel.ts";
import { run } from "../command.ts";
import { ensureNamespace, isNamespace, removeNamespace } from "../host/namespace.ts";
import { closeSocket, openNetlinkSocket, receive, runInNamespace, subscribe } from "../kernel/ffi.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { addWireguardLink } from "./commands.ts";
import { getAddConfigCommand } from "./config-file.ts";

export interface DeviceOptions {
  readonly host: NetworkStack;
  /** The directory where the namespace is mounted. */
  readonly directory: string;
  /** The directory for key files. */
  readonly keyDir: string;
}

/**
 * The device has a large MTU, so that it needs no update when the path MTU changes. The VXLAN interfaces already limit
 * the packet size.
 */
const deviceMtu = 65_000;
const notificationBufferBytes = 4_096;

/** Manages the WireGuard device and its network namespace. Calls must not overlap. */
export class WireguardDevice {
  readonly #options: DeviceOptions;
  readonly #path: string;
  #open: { readonly stack: NetworkStack; readonly notifications: number; readonly buffer: Uint8Array } | undefined;
  #appliedConfig: WireguardConfig | undefined;

  constructor(options: DeviceOptions) {
    this.#options = options;
    this.#path = getTunnelNamespacePath(options.directory);
  }

  /** Returns the connection to the namespace, creating the namespace if necessary. */
  async namespace(): Promise<NetworkStack> {
    if (!isNamespace(this.#path)) await this.close();
    if (this.#open === undefined) {
      await ensureNamespace(this.#options.directory, "tunnel");
      const notifications = runInNamespace(this.#path, () => openNetlinkSocket(0));
      subscribe(notifications, notificationGroups);
      this.#open = {
        stack: new NetworkStack(this.#path),
        notifications,
        buffer: new Uint8Array(notificationBufferBytes),
      };
    }
    return this.#open.stack;
  }

  /** Returns whether the namespace's links, addresses or routes have changed since the last call. */
  hasChanged(): boolean {
    let found = false;
    while (this.#open !== undefined && receive(this.#open.notifications, this.#open.buffer) !== undefined) found = true;
    return found;
  }

  /** Creates or repairs the device and applies the configuration. */
  async ensure(config: WireguardConfig, nodeIndex: number): Promise<void> {
    const stack = await this.namespace();
    if (!(await stack.links()).some(({ name }) => name === link)) await this.#create();
    await this.#configure(config);
    // This route exists only while the device is up and has its address.
    if ((await stack.routes()).some(({ to }) => to === `${getTunnelAddress(0)}/16`)) return;
    await stack.change([
      { do: "addAddress", link, address: `${getTunnelAddress(nodeIndex)}/16` },
      { do: "up", link },
      { do: "up", link: "lo" },
    ]);
  }

  async observe(): Promise<WireguardConfig> {
    return parseDump(await this.#wg(this.#path, "show", link, "dump"));
  }

  async remove(): Promise<void> {
    // Deletes the device first, because wireguard-go keeps the namespace alive.
    if (isNamespace(this.#path)) await (await this.namespace()).applyIgnoringMissing([{ do: "deleteLink", link }]);
    // An interrupted creation may have left the device on the host.
    await this.#options.host.applyIgnoringMissing([{ do: "deleteLink", link }]);
    await this.close();
    await removeNamespace(this.#path);
  }

  /** Releases this process's resources. The device stays in place. */
  async close(): Promise<void> {
    const open = this.#open;
    this.#open = undefined;
    if (open === undefined) return;
    closeSocket(open.notifications);
    await open.stack.close();
  }

  /**
   * Creates the device in the host's namespace, and then moves it to the WireGuard namespace. The device's UDP socket
   * stays in the host's namespace, where the device was created.
   */
  async #create(): Promise<void> {
    const { host } = this.#options;
    // The device may already exist if a previous process exited after creating it but before moving it.
    if (!(await host.links()).some(({ name }) => name === link)) await addWireguardLink(link);
    await this.#wg(undefined, "show", link, "listen-port"); // Wait until wireguard-go is ready before moving the device, because wireguard-go needs the device in the host's namespace during startup. The `wg show` call blocks until then.
    await run(["ip", "link", "set", link, "netns", this.#path, "mtu", `${deviceMtu}`]);
  }

  async #configure(config: WireguardConfig): Promise<void> {
    const observedConfig = await this.observe();
    if (observedConfig.port !== config.port) await requireFreePort(config.port);
    const { text, removedKeys } = diffConfig(observedConfig, config, this.#appliedConfig);
    if (text !== "") await runWithTimeout(this.#path, getAddConfigCommand(link, this.#options.keyDir), text);
    if (removedKeys.length > 0)
      await this.#wg(this.#path, "set", link, ...removedKeys.flatMap((key) => ["peer", key, "remove"]));
    this.#appliedConfig = config;
  }

  #wg(namespace: string | undefined, ...args: readonly string[]): Promise<string> {
    return runWithTimeout(namespace, ["wg", ...args]);
  }
}

/** Without the timeout, wg would wait forever for a hung wireguard-go. */
function runWithTimeout(namespace: string | undefined, argv: readonly string[], input?: string): Promise<string> {
  return runInNamespace(namespace, () => run(["timeout", "20", ...argv], input));
}

/** Checks the port first, because wireguard-go fails silently if the port is in use. */
async function requireFreePort(port: number): Promise<void> {
  const socket = createSocket("udp4").bind(port);
  try {
    await once(socket, "listening");
  } catch (cause) {
    const hint = "free the port, or choose another port with `skein swarm update --encryption-port`";
    throw new Error(`UDP port ${port} is in use by another process; ${hint}`, { cause });
  } finally {
    socket.close();
  }
}
