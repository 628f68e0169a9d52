import { mkdtempSync, rmSync } from "node:fs";
import { run } from "../../../deploy/tools/command.ts";
import { engine, eventually, lab, measureSeconds, splitLines } from "../../e2e/harness/cluster.ts";
import { skeinCluster } from "../cluster.ts";
import { writeFiles } from "../daily/backups.ts";
import { type Clients, findClients, taskHost, waitForContainer } from "../daily/stream-cost.ts";
import { getImageId } from "../deployment.ts";
import { quantile } from "../rest-client.ts";
import type { Benchmark } from "../run.ts";
import { formatMs, Report } from "./report.ts";

/*
 * Times commands at a usual size and at ten times that. The CLI connects to the leader, and the plain tools run on the
 * node that has the tasks and volumes.
 */

const stack = "bench-tenfold";
const service = `${stack}_s0`;
const routeHost = "tenfold.test";
const dataSets = [
  { title: "50 MB", files: 50, fileBytes: 1_000_000 },
  { title: "500 MB", files: 500, fileBytes: 1_000_000 },
  { title: "2,000 files", files: 2_000, fileBytes: 200 },
  { title: "20,000 files", files: 20_000, fileBytes: 200 },
] as const;
const stackSizes = [
  { services: 2, logLines: 5_000, requests: 500 },
  { services: 20, logLines: 50_000, requests: 5_000 },
] as const;

export const measureCommandGrowth: Benchmark = async () => {
  const commands = new Commands(await findClients());
  for (const size of stackSizes) await commands.measureStack(size);
  for (const [index, data] of dataSets.entries()) await commands.measureImport(`${stack}-${index}`, data);
  return commands.report.rows;
};

class Commands {
  readonly report = new Report();
  readonly #clients: Clients;

  constructor(clients: Clients) {
    this.#clients = clients;
  }

  async measureStack(size: (typeof stackSizes)[number]): Promise<void> {
    const { services, logLines } = size;
    const file = formatComposeFile(await getImageId(skeinCluster), size);
    await run([...this.#clients.skein, "stack", "deploy", "--resolve-image=never", "-c", "-", stack], { input: file });
    try {
      const container = await waitForContainer(service);
      await this.#compare(`exec, ${services} tasks`, `exec -T ${service} true`, `exec ${container} true`, 3);
      await this.#compare(`logs, ${logLines} lines`, `logs ${service}`, `logs ${container}`, 3);
      await this.#measureRouteLogs(size.requests, container);
      await this.#compare(`top, ${services} tasks`, "top --no-stream", "system df");
      await this.#measureEncryption(services);
      await this.#measureActions(services);
    } finally {
      await this.#skein(`stack rm --yes --detach=false ${stack}`);
    }
  }

  async measureImport(volume: string, data: (typeof dataSets)[number]): Promise<void> {
    const directory = mkdtempSync("/var/tmp/skein-bench-import-");
    try {
      writeFiles(directory, data);
      await run(["sync", "-f", directory]);
      await engine(taskHost, "volume", "create", `${volume}-plain`);
      const target = await engine(taskHost, "volume", "inspect", "--format", "{{.Mountpoint}}", `${volume}-plain`);
      // Skein flushes the imported files, so the reference does too.
      const script = 'tar -C "$0" -c . | tar -C "$1" -x && sync -f "$1"';
      const plain = await measureSeconds(() => run(["sh", "-c", script, directory, target]));
      const seconds = await measureSeconds(() =>
        this.#skein(`volume import --node ${taskHost} ${volume} ${directory}`),
      );
      this.#add(`volume import, ${data.title}`, seconds, "tar", plain);
      await engine(taskHost, "volume", "rm", volume, `${volume}-plain`);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  }

  async #measureRouteLogs(requests: number, container: string): Promise<void> {
    const url = `http://${lab.host(taskHost).address}/hostname?[1-${requests}]`;
    await run(lab.wrapCommand("client", ["curl", "-fsS", "--noproxy", "*", "-H", `Host: ${routeHost}`, url]));
    const command = `route logs --tail ${requests} ${service}`;
    await eventually("the logged requests", async () => splitLines(await this.#skein(command)).length >= requests);
    await this.#compare(`route logs, ${requests} requests`, command, `logs --tail ${requests} ${container}`, 3);
  }

  async #measureEncryption(services: number): Promise<void> {
    const seconds = await measureSeconds(() => this.#skein("swarm update --encrypt"));
    const what = `tenfold: swarm update --encrypt, ${services} tasks`;
    this.report.add({ what, result: formatMs(seconds * 1_000), details: `${lab.nodes.length} nodes` });
    await this.#skein("swarm update --encrypt=false");
  }

  async #measureActions(services: number): Promise<void> {
    const options = ["--detach", "--stop-signal", "SIGKILL", "busybox", "sleep", "100000"];
    const ids = await Promise.all(Array.from({ length: services }, () => engine(taskHost, "run", ...options)));
    try {
      for (const action of ["stop", "start", "restart"])
        await this.#compare(
          `stack ${action}, ${services} services`,
          `stack ${action} ${stack}`,
          `${action} ${ids.join(" ")}`,
        );
    } finally {
      await engine(taskHost, "rm", "--force", ...ids);
    }
  }

  /** Reports the medians of alternating runs. */
  async #compare(what: string, command: string, plainCommand: string, rounds = 1): Promise<void> {
    const [times, plainTimes]: [number[], number[]] = [[], []];
    const plainArgs = plainCommand.split(" ");
    while (times.length < rounds) {
      times.push(await measureSeconds(() => this.#skein(command)));
      plainTimes.push(await measureSeconds(() => run([...this.#clients.engine, ...plainArgs])));
    }
    this.#add(
      what,
      quantile(times, 0.5),
      `docker ${/^(system )?\S+/.exec(plainCommand)?.[0]}`,
      quantile(plainTimes, 0.5),
    );
  }

  #add(what: string, seconds: number, tool: string, plainSeconds: number): void {
    this.report.add({
      what: `tenfold: ${what}, relative to ${tool}`,
      result: (seconds / plainSeconds).toFixed(2),
      details: `${formatMs(seconds * 1_000)} and ${formatMs(plainSeconds * 1_000)}`,
    });
  }

  async #skein(command: string): Promise<string> {
    return (await run([...this.#clients.skein, ...command.split(" ")])).stdout.trim();
  }
}

/** The first service has a log and a route. */
function formatComposeFile(image: string, { services, logLines }: (typeof stackSizes)[number]): string {
  const deploy = { placement: { constraints: [`node.hostname==${taskHost}`] } };
  const idle = { image, stop_signal: "SIGKILL", deploy, command: ["sleep", "100000"] };
  const script = `seq ${logLines} | sed 's,^,${"x".repeat(90)} ,'; exec httpd -f -h /etc`;
  const web = {
    ...idle,
    command: ["sh", "-c", script],
    "x-skein": { http: { host: routeHost, port: 80, tls: "off" } },
  };
  const entries = Array.from({ length: services }, (_, index) => [`s${index}`, index === 0 ? web : idle]);
  return JSON.stringify({ services: Object.fromEntries(entries) });
}
