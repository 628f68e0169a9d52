import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { run } from "../../deploy/tools/command.ts";
import { type Cluster, skeinCluster, swarmCluster } from "./cluster.ts";
import { Deployment } from "./deployment.ts";
import { quantile, RestClient } from "./rest-client.ts";
import type { Benchmark, Row } from "./run.ts";
import type { StreamReport } from "./stream.ts";

const streamSeconds = 5;
const stream = [process.execPath, `${import.meta.dirname}/stream.ts`];

/** One end of a stream: its address, and the command prefix for running a process at that end. */
interface StreamEndpoint {
  readonly address: string;
  readonly enter: readonly string[];
}

/**
 * Measures TCP throughput from w1 to w2 over each kind of overlay network, compared with a plain VXLAN between the
 * hosts.
 */
export function throughput(rounds: number): Benchmark {
  return async (reportProgress) => {
    const [bare, plain, encrypted, swarm]: [StreamReport[], StreamReport[], StreamReport[], StreamReport[]] = [
      [],
      [],
      [],
      [],
    ];
    for (let round = 1; round <= rounds; round += 1) {
      reportProgress(`round ${round}`);
      bare.push(await measureBareVxlanThroughput());
      plain.push(await measureOverlayThroughput(skeinCluster));
      swarm.push(await measureOverlayThroughput(swarmCluster));
      encrypted.push(await measureOverlayThroughput(skeinCluster, { encrypted: "" }));
    }
    const wireguard = existsSync("/sys/module/wireguard") ? "the kernel's WireGuard" : "wireguard-go";
    return [
      getRow("a bare VXLAN", bare, {}),
      getRow("Swarm's overlay", swarm, { "bare VXLAN": bare }),
      getRow("an unencrypted overlay", plain, { "bare VXLAN": bare, Swarm: swarm }),
      getRow(`an encrypted overlay (${wireguard})`, encrypted, { plain, Swarm: swarm }),
    ];
  };
}

type Reports = readonly StreamReport[];
const gigabits = ({ bytes, seconds }: StreamReport): number => (bytes * 8) / 1e9 / seconds;
const cost = ({ bytes, cpuSeconds }: StreamReport): number => cpuSeconds / (bytes / 1e9);

function getRow(what: string, own: Reports, rest: Readonly<Record<string, Reports>>): Row {
  const median = (values: readonly number[]): string => quantile(values, 0.5).toPrecision(3);
  const ratios = Object.entries(rest).map(([name, reports]) => {
    const ratio = (figure: typeof cost): string =>
      median(own.map((report, round) => figure(report) / (reports.map(figure)[round] ?? Number.NaN)));
    return `relative to ${name}: throughput ${ratio(gigabits)}, CPU ${ratio(cost)}`;
  });
  const details = [`${median(own.map(cost))} CPU s/GB`, ...ratios].join("; ");
  return { what: `TCP over ${what}`, result: `${median(own.map(gigabits))} Gbit/s`, details };
}

async function measureOverlayThroughput(
  cluster: Cluster,
  options: Readonly<Record<string, string>> = {},
): Promise<StreamReport> {
  const deployment = await Deployment.on(cluster, "stream");
  try {
    await deployment.createNetwork(options);
    for (const host of ["w1", "w2"]) await deployment.createService({ name: host, replicas: 1, host });
    await deployment.running(2);
    return await measure(await findTaskEndpoint(cluster, "w1"), await findTaskEndpoint(cluster, "w2"));
  } finally {
    await deployment.remove();
  }
}

async function findTaskEndpoint({ lab }: Cluster, host: string): Promise<StreamEndpoint> {
  const engine = new RestClient(lab.host(host).engineSocket, 1);
  try {
    const filters = encodeURIComponent(JSON.stringify({ name: [`stream-${host}`] }));
    const [{ Id }] = (await engine.requestOk("GET", `/containers/json?filters=${filters}`)) as [{ Id: string }];
    const { State, NetworkSettings } = (await engine.requestOk("GET", `/containers/${Id}/json`)) as {
      State: { Pid: number };
      NetworkSettings: { Networks: { stream: { IPAddress: string } } };
    };
    const enter = lab.wrapCommand(host, ["nsenter", "--net", `--target=${State.Pid}`]);
    return { address: NetworkSettings.Networks.stream.IPAddress, enter };
  } finally {
    await engine.close();
  }
}

/**
 * Measures a plain VXLAN link between the Swarm lab's hosts. In the Skein lab, skeind would react to the network
 * changes.
 */
async function measureBareVxlanThroughput(): Promise<StreamReport> {
  const { lab } = swarmCluster;
  const end = async (host: string, other: string, address: string): Promise<StreamEndpoint> => {
    const link = `link add bare up type vxlan id 7 dstport 4777 dev eth0 remote ${lab.host(other).address}`;
    await run(lab.wrapCommand(host, ["ip", "-batch", "-"]), { input: `${link}\naddress add ${address}/24 dev bare\n` });
    return { address, enter: lab.wrapCommand(host, []) };
  };
  try {
    return await measure(await end("w1", "w2", "192.0.2.1"), await end("w2", "w1", "192.0.2.2"));
  } finally {
    for (const host of ["w1", "w2"]) await lab.exec(host, ["ip", "link", "delete", "bare"]);
  }
}

async function measure(from: StreamEndpoint, to: StreamEndpoint): Promise<StreamReport> {
  const [program = "", ...args] = [...from.enter, ...stream];
  const sender = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  try {
    await once(sender.stdout, "readable");
    const { stdout } = await run([...to.enter, ...stream, from.address, `${streamSeconds}`]);
    return JSON.parse(stdout) as StreamReport; // The cast matches the output of stream.ts.
  } finally {
    sender.kill();
  }
}
