import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { formatAddress6 } from "../../../model/shared/ipv6.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { linkNames } from "../../links/names.ts";
import {
  getDirectIpv6Ports,
  getNodeAddress6,
  needsIpv6Routing,
  planMeshRemoval6,
  planMeshSetup6,
} from "../../mesh/ipv6.ts";
import { observeMesh } from "../../mesh/links.ts";
import { deleteTable } from "../../nft/builders.ts";
import { buildHostRules6, hostTable6 } from "../../nft/host-rules6.ts";
import { joinScripts } from "../../nft/script.ts";
import { createStaleHostFlowFilter6 } from "../../nft/udp-flow.ts";
import { allowForwarding, disallowForwarding } from "../host/forward-rules.ts";
import { Ipv6Forwarding } from "../host/ipv6-forwarding.ts";
import { getIpv6Sysctls, setSysctls } from "../host/sysctl.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";
import { deleteFlows } from "../nft/udp-flows.ts";

/**
 * Routes IPv6 traffic between external networks, the routing mesh and local tasks. Routing is enabled only while a task
 * or published port needs IPv6.
 */
export class Ipv6Router {
  readonly #host: NetworkStack;
  readonly #forwarding: Ipv6Forwarding;
  /**
   * The path of a marker file that exists while the kernel may hold IPv6 state. After a restart, the file shows that
   * this state needs to be cleaned up.
   */
  readonly #marker: string;
  #mayHaveKernelState: boolean;
  #bridges: readonly number[] = [];
  /**
   * This field and the next two hold the last applied state of the interfaces, the nftables rules and the UDP ports.
   * Setting a field to undefined makes the next call apply that state again.
   */
  #links: string | undefined;
  #rules: string | undefined;
  #udpPorts: string | undefined;
  #isForwardingAllowed = false;

  constructor(host: NetworkStack, stateDir: string) {
    this.#host = host;
    this.#forwarding = new Ipv6Forwarding(`${stateDir}/ipv6-forwarding`);
    this.#marker = `${stateDir}/ipv6-routing`;
    this.#mayHaveKernelState = existsSync(this.#marker);
  }

  /** The mesh0 interface must already exist. */
  async apply(desired: DesiredDataPlane): Promise<void> {
    if (!needsIpv6Routing(desired)) return this.remove();
    if (!this.#mayHaveKernelState) writeFileSync(this.#marker, "");
    this.#mayHaveKernelState = true;
    await this.#applyLinks(desired);
    const rules = buildHostRules6(
      desired,
      this.#forwarding.isEnabledOnlyBySkein ? { bridges: this.#bridges } : undefined,
    );
    if (rules !== this.#rules) await this.#host.nft(rules);
    this.#rules = rules;
    this.#forwarding.enable(); // Enable forwarding only after the rules are in place, because the rules stop the host from forwarding arbitrary traffic.
    if (!this.#isForwardingAllowed) await allowForwarding(6);
    this.#isForwardingAllowed = true;
    const udp = getDirectIpv6Ports(desired.ports).filter(({ protocol }) => protocol === "udp");
    if (this.#udpPorts === JSON.stringify(udp)) return;
    await deleteFlows(this.#host, createStaleHostFlowFilter6(udp, new Set(listHostAddresses6())), 6);
    this.#udpPorts = JSON.stringify(udp);
  }

  /**
   * Discards cached state, so that the next apply() call undoes changes made by other processes. `rules` is true if
   * firewall rules have changed.
   */
  async invalidate(rules: boolean): Promise<void> {
    this.#links = undefined;
    if (rules) this.#isForwardingAllowed = false;
    if (!this.#mayHaveKernelState || (await this.#host.hasTables([hostTable6]))) return;
    this.#rules = undefined;
    this.#udpPorts = undefined;
  }

  async remove(): Promise<void> {
    if (!this.#mayHaveKernelState) return;
    this.#forwarding.release();
    await this.#host.nft(joinScripts(deleteTable(hostTable6), "\n"));
    await this.invalidate(true);
    await deleteFlows(this.#host, createStaleHostFlowFilter6([], new Set()), 6);
    setSysctls(getIpv6Sysctls(linkNames.mesh, false));
    await this.#host.applyIgnoringMissing(planMeshRemoval6(await this.#host.rules(6)));
    await disallowForwarding(6);
    rmSync(this.#marker, { force: true });
    this.#mayHaveKernelState = false;
  }

  async #applyLinks(desired: DesiredDataPlane): Promise<void> {
    const host = this.#host;
    // The interface index reveals whether mesh0 was recreated.
    const index = readFileSync(`/sys/class/net/${linkNames.mesh}/ifindex`, "utf8");
    const inputs = JSON.stringify([desired.self, desired.peers, index]);
    if (this.#links === inputs) return;
    setSysctls({ ...getIpv6Sysctls(linkNames.mesh, true), "net/ipv6/fwmark_reflect": "1" });
    const links = await host.links();
    const observedMesh = observeMesh(links, await host.routes(6), await host.rules(6));
    const hasAddress = listHostAddresses6().includes(getNodeAddress6(desired.self));
    await host.change(planMeshSetup6(desired, { ...observedMesh, hasAddress, neighbours: await host.neighbours() }));
    this.#bridges = links.filter(({ kind }) => kind === "bridge").map((link) => link.index);
    this.#links = inputs;
  }
}

const linkLocalScope = "20";
const tentativeFlag = 0x40;

/**
 * Returns the host's usable IPv6 addresses, excluding link-local addresses. Unlike os.networkInterfaces(), this
 * includes interfaces without a carrier.
 */
export function listHostAddresses6(): readonly string[] {
  return readFileSync("/proc/net/if_inet6", "utf8")
    .split("\n")
    .flatMap((line) => {
      const [digits = "", , , scope, flags = ""] = line.split(" ");
      const isUsable = digits !== "" && scope !== linkLocalScope && (Number.parseInt(flags, 16) & tentativeFlag) === 0;
      return isUsable ? [formatAddress6(BigInt(`0x${digits}`))] : [];
    });
}
