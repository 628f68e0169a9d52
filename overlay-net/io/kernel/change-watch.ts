import { existsSync, readFileSync } from "node:fs";
import { buildEntriesRequest, buildInfoRequest, withoutCounters } from "../../netlink/legacy-table.ts";
import { isMtuChange, isRpFilterChange, mayAffectDataPlane, notificationGroups } from "../../netlink/notifications.ts";
import type { Link } from "../../netlink/observed.ts";
import { type Message, parseMessages } from "../../netlink/wire.ts";
import { closeSocket, openNetlinkSocket, queryLegacyTable, receive, runInNamespace, subscribe } from "./ffi.ts";
import type { NetworkStack } from "./network-stack.ts";

export interface HostChanges {
  /** Links, addresses, routes, routing rules or the forwarding setting changed. */
  readonly network: boolean;
  /** Another process changed nftables or iptables rules. */
  readonly rules: boolean;
  /** Any process, including Skein, changed nftables or iptables rules. */
  readonly anyRules: boolean;
  /** Set if `rp_filter` of an interface has changed. */
  readonly sysctls?: true;
}

const maxPacketBytes = 1 << 16;

/**
 * Detects changes that other processes have made to the host's network since the last poll. Polling every second is
 * cheap, because a poll spawns no process and dumps no kernel tables. Changes made with the `iptables` command are
 * always attributed to another process, even if Skein ran the command.
 */
export class ChangeWatch {
  readonly #host: Pick<NetworkStack, "port" | "ruleChanges">;
  readonly #namespace: string | undefined;
  readonly #buffer = new Uint8Array(maxPacketBytes);
  readonly #notificationSocket: number;
  #rules: { readonly all: number; readonly foreign: number } | undefined;
  #legacyRules: Uint8Array | undefined;

  /**
   * `host` is the netlink connection through which Skein makes its own changes. `namespace` is the network namespace of
   * that connection.
   */
  constructor(host: Pick<NetworkStack, "port" | "ruleChanges">, namespace?: string) {
    this.#host = host;
    this.#namespace = namespace;
    this.#notificationSocket = runInNamespace(namespace, () => openNetlinkSocket(0));
    subscribe(this.#notificationSocket, notificationGroups);
  }

  /** The first call always reports a rule change. A change to the MTU of `underlay` counts as a network change. */
  async pollChanges(underlay?: Pick<Link, "name" | "mtu">): Promise<HostChanges> {
    let [network, sysctls] = [false, false];
    this.#drainNotifications((message) => {
      network ||=
        message === "lost" ||
        mayAffectDataPlane(message, this.#host.port) ||
        (underlay !== undefined && isMtuChange(message, underlay));
      sysctls ||= message !== "lost" && isRpFilterChange(message);
    });
    const rules = await this.#host.ruleChanges();
    const legacyRules = runInNamespace(this.#namespace, readLegacyRules);
    const areLegacyRulesUnchanged = isEqual(legacyRules, this.#legacyRules);
    const before = this.#rules;
    this.#rules = rules;
    this.#legacyRules = legacyRules;
    return {
      network,
      rules: !areLegacyRulesUnchanged || rules.foreign !== before?.foreign,
      anyRules: !areLegacyRulesUnchanged || rules.all !== before?.all,
      ...(sysctls ? { sysctls: true } : {}),
    };
  }

  close(): void {
    closeSocket(this.#notificationSocket);
  }

  /** Drains all pending netlink notifications, so that the next poll sees only newer events. */
  #drainNotifications(handle: (message: Message | "lost") => void): void {
    for (;;) {
      const packet = receive(this.#notificationSocket, this.#buffer);
      if (packet === undefined) return;
      for (const message of packet === "lost" ? [packet] : parseMessages(packet)) handle(message);
    }
  }
}

/**
 * Returns the iptables-legacy filter table, or undefined if it does not exist. The function first checks that the table
 * exists, because querying a missing table would create it.
 */
function readLegacyRules(): Uint8Array | undefined {
  const path = "/proc/net/ip_tables_names";
  if (!existsSync(path) || !readFileSync(path, "utf8").split("\n").includes("filter")) return undefined;
  const info = queryLegacyTable("info", buildInfoRequest("filter"));
  const entries = info === undefined ? undefined : queryLegacyTable("entries", buildEntriesRequest(info));
  // The table is being modified concurrently. Return an empty result, so that both this poll and the next one report a
  // change.
  return entries === undefined ? new Uint8Array() : withoutCounters(entries);
}

function isEqual(left: Uint8Array | undefined, right: Uint8Array | undefined): boolean {
  if (left === undefined || right === undefined) return left === right;
  return Buffer.compare(left, right) === 0;
}
