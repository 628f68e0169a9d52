import { until } from "../../../deploy/tools/until.ts";
import type { LabCluster } from "./lab-cluster.ts";

/** Starts a UDP server on port 53 of a task. The server responds with the task's name and the sender's address. */
export async function startUdpEcho(cluster: LabCluster, task: string): Promise<void> {
  const script = `const socket = require("dgram").createSocket("udp4");
    socket.on("message", (_, from) => socket.send("${task} " + from.address, from.port, from.address));
    socket.bind(53);`;
  await startNode(cluster, { task, script });
}

export interface UdpClient {
  /**
   * Resolves when the named task has responded to the most recent packet. Pass "none" to wait until packets go
   * unanswered.
   */
  answeredBy(name: string): Promise<void>;
  stop(): Promise<void>;
}

export interface UdpClientOptions {
  /** The address that the packets are sent to. */
  readonly address: string;
  readonly port: number;
  /** The sending task. Defaults to the client outside the cluster. */
  readonly task?: string;
}

/** Sends packets continuously from one source port, like an application that logs to a server. */
export async function startUdpClient(
  cluster: LabCluster,
  { address, port, task }: UdpClientOptions,
): Promise<UdpClient> {
  const file = `/run/udp-client-${task ?? "outside"}`;
  const script = `const socket = require("dgram").createSocket("udp4");
    let server = "none";
    socket.on("message", (text) => { server = String(text).split(" ")[0]; });
    setInterval(() => {
      require("fs").writeFileSync("${file}", server);
      server = "none";
      socket.send("hello", ${port}, "${address}", () => {});
    }, 100);`;
  const { host, pid } = await startNode(cluster, { script, ...(task !== undefined && { task }) });
  return {
    async answeredBy(name) {
      const what = `${name} to respond to ${task ?? "the external client"}`;
      await until({ what, timeoutMs: 60_000 }, async () => (await cluster.onHost(host, `cat ${file}`)) === name);
    },
    async stop() {
      await cluster.onHost(host, `kill ${pid}; rm ${file}`);
    },
  };
}

interface ScriptOptions {
  /** The script runs in this task's network namespace. The default is the external client's namespace. */
  readonly task?: string;
  readonly script: string;
}

async function startNode(
  cluster: LabCluster,
  { task, script }: ScriptOptions,
): Promise<{ readonly host: string; pid: string }> {
  const host = task === undefined ? "client" : cluster.task(task).host;
  // The PIDs that the engine reports are valid in the lab host's PID namespace.
  const target =
    task === undefined
      ? "self"
      : await cluster.docker(cluster.task(task).host, "inspect", "-f", "{{.State.Pid}}", task);
  const line = 'setsid nsenter --net=/proc/$0/ns/net node -e "$1" >/dev/null 2>&1 </dev/null & echo $!';
  const { stdout } = await cluster.lab.exec(host, ["sh", "-c", line, target, script]);
  return { host, pid: stdout.trim() };
}
