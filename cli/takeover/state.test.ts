import { expect, it } from "vitest";
import type { Host } from "../machine/host.ts";
import type { NodeApi } from "../machine/node-api.ts";
import { scripts } from "./scripts.ts";
import { readState, type TakeoverState, writeState } from "./state.ts";

function createHost(): Host & { file: string } {
  const host = {
    address: { host: "m1" },
    name: "m1",
    file: "",
    disconnect: () => undefined,
    run: async (script: string, _?: readonly string[], options?: { readonly stdin?: unknown }) => {
      if (script === scripts.writeState) host.file = `${options?.stdin}`;
      return host.file;
    },
  };
  return host;
}

function createSwarm(): NodeApi {
  const configs = new Map<string, unknown>();
  return {
    get: async () => [...configs].map(([ID, Spec]) => ({ ID, Spec })),
    post: async (_: string, Spec: { readonly Name: string }) => configs.set(Spec.Name, Spec),
    delete: async (path: string) => void configs.delete(path.replace("/configs/", "")),
  } as NodeApi;
}

const initial: TakeoverState = { phase: "starting", nodes: {}, services: [], ids: {} };

it.each([
  ["lost", ""],
  ["damaged", '{"phase":'],
  ["outdated", JSON.stringify({ ...initial, revision: 1 })],
])("reads the copy in Swarm when the state file is %s", async (_, file) => {
  const [host, swarm] = [createHost(), createSwarm()];
  const saved = await writeState(host, swarm, { ...(await writeState(host, swarm, initial)), phase: "skein" });
  host.file = file;
  expect(await readState(host, swarm)).toEqual(saved);
  expect(await swarm.get("/configs")).toHaveLength(1);
});

it("reads the file when Swarm has no copy, and rejects a damaged file", async () => {
  const host = Object.assign(createHost(), { file: JSON.stringify(initial) });
  expect(await readState(host, createSwarm())).toEqual(initial);
  host.file = "{";
  await expect(readState(host, createSwarm())).rejects.toThrow("state.json is damaged");
});
