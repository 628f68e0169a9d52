import { expect, it } from "vitest";
import type { ServiceSpec } from "../../model/service/spec.ts";
import type { NodeApi } from "../machine/node-api.ts";
import { prepareReturn } from "./preflight.ts";
import { toStoppedSwarmSpec } from "./specs.ts";
import type { TakeoverState } from "./state.ts";
import { discardOutdatedState } from "./steps.ts";
import type { Takeover } from "./takeover.ts";

const spec: ServiceSpec = {
  Name: "db",
  Labels: {},
  Mode: { Replicated: { Replicas: 1 } },
  TaskTemplate: {
    ContainerSpec: { Image: "db", Mounts: [{ Type: "volume", Source: "data", Target: "/data" }] },
    ForceUpdate: 0,
    Runtime: "container",
  },
};

/** A read-only cluster in which the database runs on the second node. */
function createApi(ids: readonly string[], Availability: string, Spec = spec): NodeApi {
  const Status = { State: "running", ContainerStatus: { ContainerID: "c" } };
  const responses: Readonly<Record<string, unknown>> = {
    "/nodes": ids.map((ID) => ({
      ID,
      Spec: { Availability },
      Status: { State: "ready" },
      Description: { Hostname: ID },
    })),
    "/services": [{ ID: "s", Spec, Endpoint: {} }],
    "/tasks": [{ ServiceID: "s", Slot: 1, NodeID: ids[1], DesiredState: "running", Status }],
  };
  return { get: async (path) => responses[path] ?? [] } as NodeApi;
}

/** Creates a takeover whose stored state places the database on the first node. */
function createTakeover(phase: TakeoverState["phase"], swarm: string, skein: string, swarmSpec = spec): Takeover {
  const state: TakeoverState = {
    phase,
    nodes: { a: { ssh: "a", isActive: true }, b: { ssh: "b", isActive: true } },
    services: [{ spec, slots: { 1: "a" }, running: 1 }],
    ids: { a: "x", b: "y" },
  };
  return {
    state,
    members: ["a", "b"].map((id) => ({ id, hostname: id })),
    swarm: createApi(["a", "b"], swarm, swarmSpec),
    skein: createApi(["x", "y"], skein),
    session: { log: () => undefined },
    save: async (change: Partial<TakeoverState>) => void Object.assign(state, change),
  } as unknown as Takeover;
}

it.each([
  ["swarm", "Swarm is unchanged", createTakeover("starting", "active", "pause")],
  ["starting", "Swarm is paused", createTakeover("starting", "pause", "pause")],
  ["starting", "Skein is active", createTakeover("starting", "active", "active")],
  ["returning", "Swarm has a temporary spec", createTakeover("returning", "active", "pause", toStoppedSwarmSpec(spec))],
])("continues an interrupted takeover from the phase %s when %s", async (phase, _, takeover) => {
  await discardOutdatedState(takeover);
  expect(takeover.state.phase).toBe(phase);
});

it.each([
  ["active", "b"],
  ["pause", "a"],
])(
  "rerunning `takeover back` locates the data again only if Skein is still active (availability %s)",
  async (skein, node) => {
    const takeover = createTakeover("returning", "pause", skein);
    await prepareReturn(takeover);
    expect(takeover.state.services[0]?.slots).toEqual({ 1: node });
  },
);

it("rejects `takeover back` when the data is on a node that is not active in Swarm", async () => {
  const takeover = createTakeover("skein", "pause", "active");
  await takeover.save({ nodes: { ...takeover.state.nodes, b: { ssh: "b", isActive: false } } });
  await expect(prepareReturn(takeover)).rejects.toThrow("its data is on y, which is not active in Swarm");
  expect(takeover.state.phase).toBe("skein");
});
