import { createInterface } from "node:readline";
import { wait } from "../../../base/io/wait.ts";
import type { RestClient } from "../rest-client.ts";
import { type Message, type Path, type ProbeOptions, paths, type Sample } from "./paths.ts";
import type { Testbed } from "./testbed.ts";
import { clientCommand } from "./workload.ts";

interface NodeResponse {
  readonly Description: { readonly Hostname: string };
  readonly Status: { readonly State: string; readonly Message?: string };
  readonly ManagerStatus?: { readonly Reachability: string };
}

const statusIntervalMs = 500;

/** Starts the clients, and records their requests, the alerts and the changes of the node list until the scenario ends. */
export class Recorder {
  readonly samples: ReadonlyMap<string, Sample[]>;
  readonly alerts: Message[] = [];
  readonly statuses: Message[] = [];

  constructor(testbed: Testbed, api: RestClient) {
    const { lab, isSkein, apiSocket } = testbed;
    const usable = paths.filter(({ isSkeinOnly }) => isSkein || !isSkeinOnly);
    this.samples = new Map(usable.map(({ name }) => [name, []]));
    const startProbe = (from: Path["from"], namespace: string, webhookAddress?: string): void => {
      const ownPaths = usable.filter((path) => path.from === from);
      const options: ProbeOptions = {
        paths: ownPaths,
        entryAddress: lab.host("w1").address,
        apiSocket,
        webhookAddress,
      };
      const probe = [process.execPath, `${import.meta.dirname}/probe.ts`, JSON.stringify(options)];
      createInterface({ input: testbed.spawn(["nsenter", `--net=${namespace}`, ...probe]).stdout }).on(
        "line",
        (line) => {
          const record = JSON.parse(line) as Sample | Message;
          if ("path" in record) this.samples.get(record.path)?.push(record);
          else this.alerts.push(record);
        },
      );
    };
    startProbe("task", `/proc/${testbed.findPids("w1", new RegExp(`^${clientCommand}$`))[0]}/ns/net`);
    startProbe("outside", `/run/netns/${lab.host("client").netns}`, lab.host("client").address);
    testbed.runInBackground(this.#pollStatus(api, testbed.signal));
  }

  async #pollStatus(api: RestClient, signal: AbortSignal): Promise<void> {
    for (let previous: readonly string[] = []; ; await wait(statusIntervalMs, signal)) {
      const lines = await readStatus(api).catch((error: unknown) => [String(error)]);
      for (const text of lines) if (!previous.includes(text)) this.statuses.push({ at: Date.now(), text });
      previous = lines;
    }
  }
}

/** Returns a line for each node, or the API's error. */
async function readStatus(api: RestClient): Promise<readonly string[]> {
  const nodes = (await api.requestOk("GET", "/nodes")) as readonly NodeResponse[];
  return nodes.map(({ Description, Status, ManagerStatus }) =>
    [Description.Hostname, Status.State, ManagerStatus?.Reachability, Status.Message].filter(Boolean).join(" "),
  );
}
