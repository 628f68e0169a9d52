import { familyOf } from "../../../base/ip/address.ts";
import type { DoctorStep, ProbeResult, ProbeStep } from "../../../model/network/doctor.ts";
import { isMeshEncrypted } from "../../../model/network/encryption.ts";
import { joinHostPort } from "../../../model/network/host-port.ts";
import type { PeerItem } from "../../../model/task/assignment.ts";
import type { Desired } from "../../desired.ts";
import { mtuForIpv6 } from "../../dual-stack.ts";
import { unusedAddress } from "../../reachability.ts";
import { sliceGateway } from "../../slice.ts";
import { vipRules } from "../../vip-rules.ts";
import { overlayMtu, tunnelNamespace, wireguardOverhead } from "../../wireguard.ts";
import type { AttachmentStore } from "../attachment-store.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";
import { isNamespace } from "../namespace.ts";
import { SerialQueue } from "../serial-queue.ts";
import { configuredNameservers, type UpstreamOptions } from "../upstream.ts";
import { publishTestEndpoints } from "./client-path.ts";
import { probeConntrackTable } from "./conntrack-probe.ts";
import { probeContainers } from "./container-probes.ts";
import { probeNeighbourTables } from "./neighbour-probes.ts";
import { probeOutside } from "./outside-probes.ts";
import { arrivalsFrom, probeMesh, probeWireguard, sendToPorts } from "./peer-probes.ts";
import { attempt, connectTo, countAddresses } from "./probes.ts";
import { openTestEndpoint, type TestEndpoint, testEndpointOf } from "./test-endpoint.ts";
import { type RequireArrival, watchArrivals } from "./udp-ports.ts";

export interface DoctorOptions extends Pick<UpstreamOptions, "isSkeinResolver"> {
  readonly resolvConf?: string;
  readonly stateDir: string;
  readonly host: NetworkStack;
  readonly store: AttachmentStore;
  readonly desired: () => Desired | undefined;
  readonly log: (message: string, error?: unknown) => void;
}

/** If a run does not finish within this time, the node assumes that the leader failed and cleans up. */
const runMs = 90_000;

interface Run {
  readonly endpoint: TestEndpoint;
  readonly requireArrival: RequireArrival;
  peers: readonly PeerItem[];
}

/** Runs this node's side of `skein doctor`. */
export class Doctor {
  readonly #options: DoctorOptions;
  readonly #steps = new SerialQueue();
  #cleanup = new AsyncDisposableStack();
  #run: Run | undefined;

  constructor(options: DoctorOptions) {
    this.#options = options;
  }

  take(step: DoctorStep): Promise<readonly ProbeResult[]> {
    return this.#steps.run(async () => {
      try {
        return await this.#take(step);
      } catch (error) {
        await this.#end();
        throw error;
      }
    });
  }

  close(): Promise<void> {
    return this.#steps.run(() => this.#end());
  }

  async #take(step: DoctorStep): Promise<readonly ProbeResult[]> {
    const [desired, run] = [this.#options.desired(), this.#run];
    if (desired === undefined) throw new Error("its data plane is not set up yet");
    if (step.step === "prepare") return await this.#prepare(desired).then(() => []);
    if (run === undefined) throw new Error("its skeind restarted during the check");
    if (step.step === "probe") return await this.#probe(step, desired, run);
    const results = await Promise.all(
      run.peers.flatMap((peer) => arrivalsFrom(desired.self, peer, run.requireArrival)),
    );
    await this.#end();
    return results;
  }

  async #prepare({ self }: Desired): Promise<void> {
    await this.#end();
    this.#cleanup.use(setTimeout(() => void this.close(), runMs));
    const endpoint = await openTestEndpoint(this.#options, self, this.#cleanup);
    this.#run = { endpoint, requireArrival: await watchArrivals(self.dataPathAddress, this.#cleanup), peers: [] };
  }

  async #probe(step: ProbeStep, desired: Desired, run: Run): Promise<readonly ProbeResult[]> {
    const { nodes, managers, egress, neighbourTables, conntrackTable } = step;
    const { stateDir, store, isSkeinResolver, resolvConf = "/etc/resolv.conf" } = this.#options;
    const [{ self }, { namespace, mtu }] = [desired, run.endpoint];
    const wireguard = [tunnelNamespace(`${stateDir}/wireguard`)].find(isNamespace);
    run.peers = desired.peers.filter(({ nodeId }) => nodes.includes(nodeId));
    await publishTestEndpoints(self, run.peers, this.#cleanup);
    const results = await Promise.all([
      ...managers
        .filter(({ id }) => id !== self.nodeId)
        .map((one) =>
          attempt({ kind: "manager", peer: one.id, subject: joinHostPort(one.host, one.port) }, () => connectTo(one)),
        ),
      ...run.peers.flatMap((peer) => [
        ...sendToPorts(self, peer),
        probeWireguard(self, peer, wireguard),
        probeMesh(self, peer, run.endpoint),
      ]),
      ...probeEndpoint(desired, run.endpoint),
      probeContainers(store, this.#options.desired),
      neighbourTables === true ? probeNeighbourTables() : [],
      probeOutside(
        configuredNameservers({ resolvConf, isSkeinResolver }).servers,
        egress,
        namespace,
        familyOf(self.dataPathAddress),
      ),
    ]);
    return [
      ...results.flat(),
      ...(conntrackTable === true ? [probeConntrackTable()] : []),
      ...oversizedNetworks(desired, mtu),
    ];
  }

  async #end(): Promise<void> {
    const cleanup = this.#cleanup;
    [this.#run, this.#cleanup] = [undefined, new AsyncDisposableStack()];
    await cleanup
      .disposeAsync()
      .catch((error: unknown) => this.#options.log("failed to clean up after skein doctor", error));
  }
}

/** Tests DNS and virtual IPs as far as possible without a running task. */
function probeEndpoint(
  { self: { meshPool, slice } }: Desired,
  { namespace, stack }: TestEndpoint,
): readonly Promise<ProbeResult>[] {
  const [resolver, virtualIp] = [sliceGateway(meshPool, slice), unusedAddress(meshPool, slice)];
  const { host, port } = testEndpointOf(meshPool, slice);
  return [
    attempt({ kind: "resolver", subject: resolver }, () => countAddresses("", resolver, namespace)),
    attempt({ kind: "translation", subject: virtualIp }, async () => {
      await stack.nft(vipRules([{ address: virtualIp, backends: [{ address: host }] }], true));
      await connectTo({ host: virtualIp, port }, namespace);
    }),
  ];
}

export function oversizedNetworks({ self, networks }: Desired, meshMtu: number): readonly ProbeResult[] {
  const plainMtu = meshMtu + (isMeshEncrypted(self) ? wireguardOverhead : 0);
  return [...networks.values()].flatMap((network) => {
    const { name, mtu, isEncrypted } = network;
    const most = overlayMtu(plainMtu, isEncrypted);
    // A dual-stack network always has at least the IPv6 minimum MTU, regardless of the option.
    return mtu > mtuForIpv6(network, most)
      ? [
          {
            kind: "networkMtu",
            subject: name,
            failure: `an MTU of ${mtu}, but the path between nodes allows only ${most}`,
          },
        ]
      : [];
  });
}
