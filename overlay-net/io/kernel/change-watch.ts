import { existsSync, readFileSync } from "node:fs";
import { isDisturbing, isResized, isRpFilterChange, newsGroups } from "../../netlink/host-news.ts";
import { entriesRequest, infoRequest, withoutCounters } from "../../netlink/legacy-table.ts";
import type { Link } from "../../netlink/observed.ts";
import { type Message, messagesIn } from "../../netlink/wire.ts";
import { askLegacyTable, closeSocket, inside, netlinkSocket, receive, subscribe } from "./foreign.ts";
import type { NetworkStack } from "./network-stack.ts";

export interface HostChanges {
  /** Links, addresses, routes, routing rules, or whether the machine forwards. */
  readonly network: boolean;
  /** Packet rules, of nft or of either kind of iptables. */
  readonly rules: boolean;
  /** Packet rules, changed by whomever, Skein included. */
  readonly anyRules: boolean;
  /** Set if `rp_filter` of an interface has changed. */
  readonly sysctls?: true;
}

const packetMax = 1 << 16;

/**
 * Tells what other programs have changed in the host's network since the last question. Cheap enough to be asked every second: it starts no
 * program and lists nothing. `iptables` counts as another program, also when Skein runs it.
 */
export class ChangeWatch {
  readonly #host: Pick<NetworkStack, "port" | "ruleChanges">;
  readonly #namespace: string | undefined;
  readonly #buffer = new Uint8Array(packetMax);
  readonly #news: number;
  #rules: { readonly all: number; readonly foreign: number } | undefined;
  #legacy: Uint8Array | undefined;

  /** `host` is the connection by which Skein makes its own changes. `namespace` is the one that it was made for. */
  constructor(host: Pick<NetworkStack, "port" | "ruleChanges">, namespace?: string) {
    this.#host = host;
    this.#namespace = namespace;
    this.#news = inside(namespace, () => netlinkSocket(0));
    subscribe(this.#news, newsGroups);
  }

  /** The first answer says that the rules have changed. Another MTU of `underlay` is a change of the network. */
  async changes(underlay?: Pick<Link, "name" | "mtu">): Promise<HostChanges> {
    let [network, sysctls] = [false, false];
    this.#readNews((message) => {
      network ||=
        message === "lost" ||
        isDisturbing(message, this.#host.port) ||
        (underlay !== undefined && isResized(message, underlay));
      sysctls ||= message !== "lost" && isRpFilterChange(message);
    });
    const rules = await this.#host.ruleChanges();
    const legacy = inside(this.#namespace, legacyRules);
    const isSame = isEqual(legacy, this.#legacy);
    const before = this.#rules;
    this.#rules = rules;
    this.#legacy = legacy;
    return {
      network,
      rules: !isSame || rules.foreign !== before?.foreign,
      anyRules: !isSame || rules.all !== before?.all,
      ...(sysctls ? { sysctls: true } : {}),
    };
  }

  close(): void {
    closeSocket(this.#news);
  }

  /** Reads all news, so that the next question is about later ones. */
  #readNews(take: (message: Message | "lost") => void): void {
    for (;;) {
      const packet = receive(this.#news, this.#buffer);
      if (packet === undefined) return;
      for (const message of packet === "lost" ? [packet] : messagesIn(packet)) take(message);
    }
  }
}

/** The rules of iptables-legacy's filter table; undefined if it does not exist. Asking for a table that does not exist would create it. */
function legacyRules(): Uint8Array | undefined {
  const path = "/proc/net/ip_tables_names";
  if (!existsSync(path) || !readFileSync(path, "utf8").split("\n").includes("filter")) return undefined;
  const info = askLegacyTable("info", infoRequest("filter"));
  const entries = info === undefined ? undefined : askLegacyTable("entries", entriesRequest(info));
  // The table is being changed just now, which counts as a change now and at the next question.
  return entries === undefined ? new Uint8Array() : withoutCounters(entries);
}

function isEqual(left: Uint8Array | undefined, right: Uint8Array | undefined): boolean {
  if (left === undefined || right === undefined) return left === right;
  return Buffer.compare(left, right) === 0;
}
