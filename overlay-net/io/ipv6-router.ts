import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { formatAddress6 } from "../../base/ip/ipv6.ts";
import type { Desired } from "../desired.ts";
import { hostRules6, hostTable6 } from "../host-rules6.ts";
import { linkNames } from "../link-name.ts";
import { observedMesh } from "../mesh-links.ts";
import { directPorts, meshRemoval6, meshSetup6, ownAddress6, routesIpv6 } from "../mesh6.ts";
import { deleteTable } from "../rule-text.ts";
import { joined } from "../script.ts";
import { isStaleOnHost6 } from "../udp-flow.ts";
import { allowForwarding, disallowForwarding } from "./forward-rules.ts";
import { Ipv6Forwarding } from "./forward6.ts";
import type { NetworkStack } from "./kernel/network-stack.ts";
import { ipv6Settings, setSysctls } from "./sysctl.ts";
import { forgetFlows } from "./udp-flows.ts";

/** Routes IPv6 between the outside, the mesh and this node's tasks, for as long as something needs it. */
export class Ipv6Router {
  readonly #host: NetworkStack;
  readonly #forwarding: Ipv6Forwarding;
  /** A file that exists while the kernel may hold something, so that a later process knows to remove it. */
  readonly #marker: string;
  #isUsed: boolean;
  #bridges: readonly number[] = [];
  /** What was last applied of each part; undefined makes the next call look at it again. */
  #links: string | undefined;
  #rules: string | undefined;
  #udpPorts: string | undefined;
  #isAllowed = false;

  constructor(host: NetworkStack, stateDir: string) {
    this.#host = host;
    this.#forwarding = new Ipv6Forwarding(`${stateDir}/ipv6-forwarding`);
    this.#marker = `${stateDir}/ipv6-routing`;
    this.#isUsed = existsSync(this.#marker);
  }

  /** mesh0 must exist. */
  async apply(desired: Desired): Promise<void> {
    if (!routesIpv6(desired)) return this.remove();
    if (!this.#isUsed) writeFileSync(this.#marker, "");
    this.#isUsed = true;
    await this.#applyLinks(desired);
    const rules = hostRules6(desired, this.#forwarding.isForSkeinAlone ? { bridges: this.#bridges } : undefined);
    if (rules !== this.#rules) await this.#host.nft(rules);
    this.#rules = rules;
    this.#forwarding.enable(); // Only now, because the rules keep the machine from forwarding for everybody.
    if (!this.#isAllowed) await allowForwarding(6);
    this.#isAllowed = true;
    const udp = directPorts(desired.ports).filter(({ protocol }) => protocol === "udp");
    if (this.#udpPorts === JSON.stringify(udp)) return;
    await forgetFlows(this.#host, isStaleOnHost6(udp, new Set(ownAddresses6())), 6);
    this.#udpPorts = JSON.stringify(udp);
  }

  /** Makes the next apply() put right what other programs have changed. `rules` says that packet rules are among it. */
  async doubt(rules: boolean): Promise<void> {
    this.#links = undefined;
    if (rules) this.#isAllowed = false;
    if (!this.#isUsed || (await this.#host.hasTables([hostTable6]))) return;
    this.#rules = undefined;
    this.#udpPorts = undefined;
  }

  async remove(): Promise<void> {
    if (!this.#isUsed) return;
    this.#forwarding.release();
    await this.#host.nft(joined(deleteTable(hostTable6), "\n"));
    await this.doubt(true);
    await forgetFlows(this.#host, isStaleOnHost6([], new Set()), 6);
    setSysctls(ipv6Settings(linkNames.mesh, false));
    await this.#host.forgo(meshRemoval6(await this.#host.rules(6)));
    await disallowForwarding(6);
    rmSync(this.#marker, { force: true });
    this.#isUsed = false;
  }

  async #applyLinks(desired: Desired): Promise<void> {
    const host = this.#host;
    // The index tells a mesh0 that was created anew.
    const index = readFileSync(`/sys/class/net/${linkNames.mesh}/ifindex`, "utf8");
    const wanted = JSON.stringify([desired.self, desired.peers, index]);
    if (this.#links === wanted) return;
    setSysctls({ ...ipv6Settings(linkNames.mesh, true), "net/ipv6/fwmark_reflect": "1" });
    const links = await host.links();
    const observed = observedMesh(links, await host.routes(6), await host.rules(6));
    const hasAddress = ownAddresses6().includes(ownAddress6(desired.self));
    await host.change(meshSetup6(desired, { ...observed, hasAddress, neighbours: await host.neighbours() }));
    this.#bridges = links.filter(({ kind }) => kind === "bridge").map((link) => link.index);
    this.#links = wanted;
  }
}

const linkLocal = "20";
const tentative = 0x40;

/** The machine's usable IPv6 addresses, except link-local ones. Unlike Node's list, this one has those of interfaces without a carrier. */
export function ownAddresses6(): readonly string[] {
  return readFileSync("/proc/net/if_inet6", "utf8")
    .split("\n")
    .flatMap((line) => {
      const [digits = "", , , scope, flags = ""] = line.split(" ");
      const isUsable = digits !== "" && scope !== linkLocal && (Number.parseInt(flags, 16) & tentative) === 0;
      return isUsable ? [formatAddress6(BigInt(`0x${digits}`))] : [];
    });
}
