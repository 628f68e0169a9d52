import { expect, onTestFinished, test } from "vitest";
import { Lab } from "../lab.ts";
import { getLabPaths } from "../plan.ts";
import { readProcesses } from "../processes.ts";
import { removeNetns } from "../underlay.ts";
import { ensureGateway, requestLinks, stopGateway } from "./control.ts";
import { choosePorts } from "./ports.ts";

/* Checks when a lab's gateway is kept, replaced and removed. The labs have no nodes. */

const size = { managers: 0, workers: 0, agents: false, images: [] } as const;

async function startLab(name: string): Promise<Lab> {
  const lab = new Lab(`${name}${process.pid}`);
  onTestFinished(() => lab.down());
  await lab.up(size);
  return lab;
}

function listGateways(lab: Lab): readonly number[] {
  return readProcesses().flatMap(({ mark, pid }) => (mark === `${lab.name}/gateway` ? [pid] : []));
}

/** Returns the port of the example. */
async function ensure(lab: Lab, environment: NodeJS.ProcessEnv = {}): Promise<string> {
  const ports = choosePorts(lab.name, environment);
  await ensureGateway(lab.name, { listenAddress: "127.0.0.1", ports, publishedPort: 8080 });
  return new URL((await requestLinks(lab.name)).example).port;
}

test("gives each lab its own ports, and frees them when the lab is removed", async () => {
  const [first, second] = [await startLab("gwa"), await startLab("gwb")];
  const [firstPort, secondPort] = await Promise.all([ensure(first), ensure(second)]);
  expect(firstPort).not.toBe(secondPort);
  await expect(ensure(second, { SKEIN_EXAMPLE_PORT: firstPort })).rejects.toThrow("the port is in use");
  await first.down();
  expect(listGateways(first)).toEqual([]);
  await expect(requestLinks(first.name)).rejects.toThrow("run `npm start`");
  expect(await ensure(second, { SKEIN_EXAMPLE_PORT: firstPort })).toBe(firstPort);
});

test("keeps a working gateway, and replaces a gateway that was killed or has lost its network", async () => {
  const lab = await startLab("gwc");
  const ensureOne = async (): Promise<number | undefined> => {
    await ensure(lab);
    expect(listGateways(lab)).toHaveLength(1);
    return listGateways(lab)[0];
  };
  const original = await ensureOne();
  expect(await ensureOne()).toBe(original);
  await stopGateway(lab.name);
  const restarted = await ensureOne();
  await removeNetns(getLabPaths(lab.name).underlay);
  await lab.up(size);
  expect(await ensureOne()).not.toBe(restarted);
});
