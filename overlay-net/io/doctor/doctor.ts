import { abortable } from "../../../base/io/abortable.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import { getFamily } from "../../../base/ip/address.ts";
import type { DoctorStep, ProbeResult, ProbeStep } from "../../../model/network/doctor.ts";
import { isMeshEncrypted } from "../../../model/network/encryption.ts";
import { joinHostPort } from "../../../model/network/host-port.ts";
import type { PeerItem } from "../../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";
import { raiseMtuForIpv6 } from "../../ipam/dual-stack.ts";
import { getNodeGateway } from "../../ipam/node-index.ts";
import { getProbeAddress } from "../../mesh/liveness.ts";
import { buildVipRules } from "../../nft/vip-rules.ts";
import { getOverlayMtu, getTunnelNamespacePath, hasTunnelMtu, wireguardOverhead } from "../../wireguard/tunnel.ts";
import { readNameservers, type UpstreamOptions } from "../dns/upstream.ts";
import type { AttachmentStore } from "../driver/attachment-store.ts";
import { isNamespace } from "../host/namespace.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";
import { SerialQueue } from "../serial-queue.ts";
import { publishTestEndpoints } from "./client-path.ts";
import { probeConntrackTable } from "./conntrack-probe.ts";
import { probeContainers } from "./container-probes.ts";
import { probeEgress } from "./egress-probes.ts";
import { probeNeighbourTables } from "./neighbour-probes.ts";
import { checkUdpProbeArrivals, probeMesh, probeWireguard, sendUdpPortProbes } from "./peer-probes.ts";
import { connectTo, countAddresses, runProbe } from "./probes.ts";
import { getTestEndpoint, openTestEndpoint, type TestEndpoint } from "./test-endpoint.ts";
import { type ProbeArrivalCheck, watchProbeArrivals } from "./udp-ports.ts";

export interface DoctorOptions extends Pick<UpstreamOptions, "isSkeinResolver"> {
  readonly resolvConf?: string;
  readonly stateDir: string;
  readonly host: NetworkStack;
  readonly store: AttachmentStore;
  readonly desired: () => DesiredDataPlane | undefined;
  /** Resolves once the first assignments have arrived and no change is being applied. */
  readonly waitUntilApplied: () => Promise<void>;
  readonly signal: AbortSignal;
  readonly log: (message: string, error?: unknown) => void;
}

/**
 * If a doctor run does not finish within this time, the node assumes that the leader failed and removes its test setup.
 */
const runTimeoutMs = 90_000;
/** About half of the time that the leader allows for the `prepare` step. */
const applyTimeoutMs = 8_000;

interface Run {
  readonly endpoint: TestEndpoint;
  readonly requireArrival: ProbeArrivalCheck;
  peers: readonly PeerItem[];
}

/** Runs this node's side of `skein doctor`. */
export class Doctor {
  readonly #options: DoctorOptions;
  readonly #stepQueue = new SerialQueue();
  #cleanup = new AsyncDisposableStack();
  #run: Run | undefined;

  constructor(options: DoctorOptions) {
    this.#options = options;
  }

  runStep(step: DoctorStep): Promise<readonly ProbeResult[]> {
    return this.#stepQueue.run(async () => {
      try {
        return await this.#runStep(step);
      } catch (error) {
        await this.#cleanUpRun();
        throw error;
      }
    });
  }

  close(): Promise<void> {
    return this.#stepQueue.run(() => this.#cleanUpRun());
  }

  async #runStep(step: DoctorStep): Promise<readonly ProbeResult[]> {
    if (step.step === "prepare") await this.#waitForDataPlane();
    const [desired, run] = [this.#options.desired(), this.#run];
    if (desired === undefined) throw new Error("its data plane is not set up yet");
    if (step.step === "prepare") return await this.#prepare(desired).then(() => []);
    if (run === undefined) throw new Error("its skeind restarted during the check");
    if (step.step === "probe") return await this.#probe(step, desired, run);
    const results = await Promise.all(
      run.peers.flatMap((peer) => checkUdpProbeArrivals(desired.self, peer, run.requireArrival)),
    );
    await this.#cleanUpRun();
    return results;
  }

  /** A node that has just joined is ready before it has created its interfaces, and before its peers have added it. */
  async #waitForDataPlane(): Promise<void> {
    const { waitUntilApplied, signal } = this.#options;
    // After a timeout, the checks report what is missing.
    await withTimeout(applyTimeoutMs, signal, (timeout) => abortable(waitUntilApplied(), timeout)).catch(() => {});
    signal.throwIfAborted();
  }

  async #prepare({ self }: DesiredDataPlane): Promise<void> {
    await this.#cleanUpRun();
    this.#cleanup.use(setTimeout(() => void this.close(), runTimeoutMs));
    const endpoint = await openTestEndpoint(this.#options, self, this.#cleanup);
    this.#run = { endpoint, requireArrival: await watchProbeArrivals(self.dataPathAddress, this.#cleanup), peers: [] };
  }

  async #probe(step: ProbeStep, desired: DesiredDataPlane, run: Run): Promise<readonly ProbeResult[]> {
    const { nodes, managers, egress } = step;
    const { stateDir, store, isSkeinResolver, resolvConf = "/etc/resolv.conf" } = this.#options;
    const [{ self }, { namespace, mtu }] = [desired, run.endpoint];
    const wireguard = [getTunnelNamespacePath(`${stateDir}/wireguard`)].find(isNamespace);
    run.peers = desired.peers.filter(({ nodeId }) => nodes.includes(nodeId));
    await publishTestEndpoints(self, run.peers, this.#cleanup);
    const results = await Promise.all([
      ...managers
        .filter(({ id }) => id !== self.nodeId)
        .map((manager) =>
          runProbe({ kind: "manager", peer: manager.id, subject: joinHostPort(manager.host, manager.port) }, () =>
            connectTo(manager),
          ),
        ),
      ...run.peers.flatMap((peer) => [
        ...sendUdpPortProbes(self, peer),
        probeWireguard(self, peer, wireguard),
        probeMesh(self, peer, run.endpoint),
      ]),
      ...probeEndpoint(desired, run.endpoint),
      probeContainers(store, this.#options.desired),
      probeNeighbourTables(),
      probeEgress(
        readNameservers({ resolvConf, isSkeinResolver }).servers,
        egress,
        namespace,
        getFamily(self.dataPathAddress),
      ),
    ]);
    return [...results.flat(), probeConntrackTable(), ...findOversizedNetworks(desired, mtu)];
  }

  async #cleanUpRun(): Promise<void> {
    const cleanup = this.#cleanup;
    [this.#run, this.#cleanup] = [undefined, new AsyncDisposableStack()];
    await cleanup
      .disposeAsync()
      .catch((error: unknown) => this.#options.log("failed to clean up after skein doctor", error));
  }
}

/** Tests DNS and virtual IPs from the test endpoint, so that these checks also work on a node without running tasks. */
function probeEndpoint(
  { self: { meshPool, slice } }: DesiredDataPlane,
  { namespace, stack }: TestEndpoint,
): readonly Promise<ProbeResult>[] {
  const [resolver, virtualIp] = [getNodeGateway(meshPool, slice), getProbeAddress(meshPool, slice)];
  const { host, port } = getTestEndpoint(meshPool, slice);
  return [
    runProbe({ kind: "resolver", subject: resolver }, () => countAddresses("", resolver, namespace)),
    runProbe({ kind: "translation", subject: virtualIp }, async () => {
      await stack.nft(buildVipRules([{ address: virtualIp, backends: [{ address: host }] }], true));
      await connectTo({ host: virtualIp, port }, namespace);
    }),
  ];
}

export function findOversizedNetworks({ self, networks }: DesiredDataPlane, meshMtu: number): readonly ProbeResult[] {
  const unencryptedMtu = meshMtu + (hasTunnelMtu(self, isMeshEncrypted(self)) ? wireguardOverhead : 0);
  return [...networks.values()].flatMap((network) => {
    const { name, mtu, isEncrypted } = network;
    const maxMtu = getOverlayMtu(unencryptedMtu, hasTunnelMtu(self, isEncrypted));
    // The MTU of a dual-stack network is never below the IPv6 minimum, regardless of the network's MTU option.
    return mtu > raiseMtuForIpv6(network, maxMtu)
      ? [
          {
            kind: "networkMtu",
            subject: name,
            failure: `an MTU of ${mtu}, but the path between nodes allows only ${maxMtu}`,
          },
        ]
      : [];
  });
}
