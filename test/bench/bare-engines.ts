import { realClock } from "../../base/io/real.ts";
import type { Lab } from "../../deploy/lab/lab.ts";
import { benchImage, Rest } from "./rest.ts";

export interface BareOptions {
  readonly tasks: number;
  /** `bridge` is Docker's default network. Any other name creates a bridge network on every engine for this run. */
  readonly network: string;
  /** If true, replaces the containers one at a time afterwards, and measures only the replacement. */
  readonly replace?: boolean;
}

/**
 * Creates and starts containers directly on a lab's engines, with eight concurrent calls per engine, then removes them.
 * Returns the elapsed seconds.
 */
export async function byBareEngines(lab: Lab, options: BareOptions): Promise<number> {
  const engines = lab.nodes.map((host) => new Rest(host.engineSocket, 8));
  const { tasks, network, replace = false } = options;
  const networks = network === "bridge" ? [] : engines;
  await Promise.all(networks.map((engine) => engine.must("POST", "/networks/create", { Name: network })));
  const containers = Array.from({ length: tasks }, (_, index) => index);
  const start = (index: number): Promise<Started> => startOne(engines[index % engines.length], network);
  let started = realClock.monotonic();
  let made: readonly Started[] = await Promise.all(containers.map(start));
  if (replace) {
    started = realClock.monotonic();
    made = await replaceAll(made, start);
  }
  const seconds = (realClock.monotonic() - started) / 1000;
  await Promise.all(made.map(removeOne));
  await Promise.all(networks.map((engine) => engine.must("DELETE", `/networks/${network}`)));
  await Promise.all(engines.map((engine) => engine.close()));
  return seconds;
}

interface Started {
  readonly engine: Rest;
  readonly id: string;
}

async function startOne(engine: Rest | undefined, network: string): Promise<Started> {
  if (engine === undefined) throw new Error("the lab has no engine");
  const body = { Image: benchImage, Cmd: ["sleep", "100000"], HostConfig: { NetworkMode: network } };
  const { Id } = (await engine.must("POST", "/containers/create", body)) as { Id: string };
  await engine.must("POST", `/containers/${Id}/start`);
  return { engine, id: Id };
}

/** Starts each new container before removing the old container. The next replacement does not wait for the removal. */
async function replaceAll(
  former: readonly Started[],
  start: (index: number) => Promise<Started>,
): Promise<readonly Started[]> {
  const made: Started[] = [];
  const removed: Promise<unknown>[] = [];
  for (const [index, old] of former.entries()) {
    made.push(await start(index));
    removed.push(removeOne(old));
  }
  await Promise.all(removed);
  return made;
}

function removeOne({ engine, id }: Started): Promise<unknown> {
  return engine.must("DELETE", `/containers/${id}?force=1`);
}
