import { realClock } from "../../base/io/real.ts";
import type { Lab } from "../../deploy/lab/lab.ts";
import { benchImage, RestClient } from "./rest-client.ts";

export interface BareOptions {
  readonly tasks: number;
  /**
   * The network for the containers. `bridge` selects Docker's default network. For any other name, a temporary bridge
   * network is created on every engine.
   */
  readonly network: string;
  /**
   * If true, the benchmark starts the containers and then replaces them one at a time. Only the replacement is
   * measured.
   */
  readonly replace?: boolean;
}

/**
 * Creates and starts containers directly on a lab's engines, with eight concurrent calls per engine, then removes them.
 * Returns the elapsed seconds.
 */
export async function runOnBareEngines(lab: Lab, options: BareOptions): Promise<number> {
  const engines = lab.nodes.map((host) => new RestClient(host.engineSocket, 8));
  const { tasks, network, replace = false } = options;
  const networks = network === "bridge" ? [] : engines;
  await Promise.all(networks.map((engine) => engine.requestOk("POST", "/networks/create", { Name: network })));
  const containers = Array.from({ length: tasks }, (_, index) => index);
  const start = (index: number): Promise<StartedContainer> => startOne(engines[index % engines.length], network);
  let started = realClock.monotonic();
  let created: readonly StartedContainer[] = await Promise.all(containers.map(start));
  if (replace) {
    started = realClock.monotonic();
    created = await replaceAll(created, start);
  }
  const seconds = (realClock.monotonic() - started) / 1000;
  await Promise.all(created.map(removeOne));
  await Promise.all(networks.map((engine) => engine.requestOk("DELETE", `/networks/${network}`)));
  await Promise.all(engines.map((engine) => engine.close()));
  return seconds;
}

interface StartedContainer {
  readonly engine: RestClient;
  readonly id: string;
}

async function startOne(engine: RestClient | undefined, network: string): Promise<StartedContainer> {
  if (engine === undefined) throw new Error("the lab has no engine");
  const body = { Image: benchImage, Cmd: ["sleep", "100000"], HostConfig: { NetworkMode: network } };
  const { Id } = (await engine.requestOk("POST", "/containers/create", body)) as { Id: string };
  await engine.requestOk("POST", `/containers/${Id}/start`);
  return { engine, id: Id };
}

/** Starts each new container before removing the old container. The next replacement does not wait for the removal. */
async function replaceAll(
  previous: readonly StartedContainer[],
  start: (index: number) => Promise<StartedContainer>,
): Promise<readonly StartedContainer[]> {
  const created: StartedContainer[] = [];
  const removed: Promise<unknown>[] = [];
  for (const [index, old] of previous.entries()) {
    created.push(await start(index));
    removed.push(removeOne(old));
  }
  await Promise.all(removed);
  return created;
}

function removeOne({ engine, id }: StartedContainer): Promise<unknown> {
  return engine.requestOk("DELETE", `/containers/${id}?force=1`);
}
