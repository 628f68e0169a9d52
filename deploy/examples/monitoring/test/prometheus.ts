import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { freePort } from "../../../../test/cluster/harness/cluster.ts";
import { until } from "../../../tools/until.ts";

interface Target {
  readonly labels: Readonly<Record<string, string>>;
  readonly health: string;
}

/** Runs the host's Prometheus binary on a loopback port. */
export class Prometheus {
  readonly #port: number;
  readonly #stop: () => Promise<unknown>;

  /**
   * Starts Prometheus in a new directory with the given configuration and rules. If it fails to start, the error
   * contains its log.
   */
  static async start(directory: string, { config, rules }: { readonly config: string; readonly rules: string }) {
    mkdirSync(directory);
    writeFileSync(`${directory}/prometheus.yml`, config);
    copyFileSync(rules, `${directory}/rules.yml`);
    const port = await freePort();
    const flags = [`--config.file=${directory}/prometheus.yml`, `--storage.tsdb.path=${directory}/data`];
    const program = spawn("prometheus", [...flags, `--web.listen-address=127.0.0.1:${port}`], {
      stdio: ["ignore", "ignore", "pipe"],
    });
    let log = "";
    program.stderr.setEncoding("utf8").on("data", (text: string) => {
      log += text;
    });
    await once(program, "spawn");
    const ended = once(program, "exit");
    const prometheus = new Prometheus(port, async () => {
      program.kill("SIGKILL");
      await ended;
    });
    await until({ what: "Prometheus", timeoutMs: 90_000 }, async () => {
      if (program.exitCode !== null) throw new Error(`Prometheus exited: ${log}`);
      return await prometheus.request("status/config").catch(() => false);
    });
    return prometheus;
  }

  private constructor(port: number, stop: () => Promise<unknown>) {
    this.#port = port;
    this.#stop = stop;
  }

  async stop(): Promise<void> {
    await this.#stop();
  }

  /** Returns the `data` field of a Prometheus API response. Rejects if the response is an error. */
  async request(path: string): Promise<unknown> {
    const url = `http://127.0.0.1:${this.#port}/api/v1/${path}`;
    const response = await fetch(url, { headers: { connection: "close" } });
    const { error, data } = (await response.json()) as { readonly error?: string; readonly data: unknown }; // The cast follows the Prometheus API schema.
    if (error !== undefined) throw new Error(`${path}: ${error}`);
    return data;
  }

  /** Returns the number of series that match the query. */
  async count(query: string): Promise<number> {
    const response = await this.request(`query?query=${encodeURIComponent(query)}`);
    return (response as { readonly result: readonly unknown[] }).result.length; // The cast follows the response schema of an instant query.
  }

  /** Waits until at least `count` targets exist and all are up, then returns their labels sorted by job. */
  async targets(count: number): Promise<readonly Target["labels"][]> {
    const found = await until({ what: `${count} healthy targets`, timeoutMs: 90_000 }, async () => {
      const response = await this.request("targets?state=active");
      const { activeTargets } = response as { readonly activeTargets: readonly Target[] }; // The cast follows the Prometheus API schema.
      return activeTargets.length >= count && activeTargets.every(({ health }) => health === "up") && activeTargets;
    });
    return found.map(({ labels }) => labels).sort((left, right) => `${left["job"]}`.localeCompare(`${right["job"]}`));
  }
}
