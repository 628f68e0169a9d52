import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import type { ServiceMove, VolumeCopy } from "../../../model/api/volume-responses.ts";
import { getChannelQuery } from "../../../model/parse/node-queries.ts";
import type { ContainerSpec } from "../../../model/service/spec.ts";
import { moveOperationChannel } from "../../../model/volume/move-protocol.ts";
import { label } from "../../../worker/naming.ts";
import { TestCluster, type TestNode, until } from "./cluster.ts";

/** An in-process cluster whose volumes are real directories. The manager m1 is paused, so tasks run on w1 and w2. */
export class VolumeCluster {
  readonly cluster = new TestCluster((hostname, description) => ({ ...description, hostname }));
  readonly #nodes = new Map<string, TestNode>();

  async setUp(): Promise<void> {
    const manager = await this.start("m1");
    const init = await manager.request("POST", "/swarm/init", { Availability: "pause" });
    expect(init.status, JSON.stringify(init.body)).toBe(200);
    const { JoinTokens } = (await manager.request("GET", "/swarm")).body;
    for (const name of ["w1", "w2"]) {
      const { request, node } = await this.start(name);
      await request("POST", "/swarm/join", { RemoteAddrs: [manager.address], JoinToken: JoinTokens.Worker });
      const id = assertPresent(node.state().nodeId, "the node ID");
      const leader = assertPresent(manager.node.presumedLeader(), "the leader").manager;
      await until(
        `the session of ${name}`,
        async () =>
          leader.queryClientOf(id)?.supports(getChannelQuery(moveOperationChannel).topic) &&
          leader.view().volumeReport(id),
      );
    }
  }

  /** Starts two servers instead: the leader w1, and w2 as a manager without a vote. */
  async setUpPair(): Promise<void> {
    const [first, second] = [await this.start("w1"), await this.start("w2")];
    await first.request("POST", "/swarm/init", {});
    const { JoinTokens } = (await first.request("GET", "/swarm")).body;
    const body = { RemoteAddrs: [first.address], JoinToken: JoinTokens.Manager, NoVote: true };
    expect(await second.request("POST", "/swarm/join", body)).toMatchObject({ status: 200 });
  }

  /** Starts a node, or restarts it with its containers and volumes. */
  async start(name: string): Promise<TestNode> {
    const node = await this.cluster.start(name);
    node.engine.volumeRoot = join(this.cluster.directory, `${name}-volumes`);
    mkdirSync(node.engine.volumeRoot, { recursive: true });
    this.#nodes.set(name, node);
    return node;
  }

  node(name: string): TestNode {
    return assertPresent(this.#nodes.get(name), name);
  }

  readonly request: TestNode["request"] = (...values) => (this.#nodes.get("m1") ?? this.node("w1")).request(...values);

  /** Returns a path inside a volume's directory. */
  path(node: string, volume: string, ...parts: readonly string[]): string {
    return join(this.cluster.directory, `${node}-volumes`, volume, "_data", ...parts);
  }

  /** Creates the service on w1, with the volume `<name>_data`, and waits for its task. */
  async createService(
    name: string,
    Labels: Readonly<Record<string, string>> = {},
    more: { readonly container?: Partial<ContainerSpec>; readonly restart?: "none" } = {},
  ): Promise<void> {
    const volume = `${name}_data`;
    const { engine } = this.node("w1");
    await engine.createVolume(volume, { owner: name });
    mkdirSync(this.path("w1", volume, "base"));
    engine.volumeStore.set(volume, "data");
    await until("the report of the volume", async () => (await this.copies(volume))["w1"]?.Content === "data");
    const ContainerSpec = {
      Image: "busybox",
      ...more.container,
      Mounts: [{ Type: "volume", Source: volume, Target: "/data" }, ...(more.container?.Mounts ?? [])],
    };
    const created = await this.request("POST", "/services/create", {
      Name: name,
      Labels,
      TaskTemplate: { ContainerSpec, RestartPolicy: { Condition: more.restart ?? "any", Delay: 100_000_000 } },
      UpdateConfig: { Monitor: 200_000_000 },
    });
    expect(created.status, JSON.stringify(created.body)).toBe(201);
    await this.untilRunningOn(name, "w1");
  }

  async copies(volume: string): Promise<Readonly<Record<string, VolumeCopy>>> {
    const all: readonly VolumeCopy[] = (await this.request("GET", "/skein/v1/volumes")).body;
    return Object.fromEntries(all.filter(({ Name }) => Name === volume).map((copy) => [copy.Hostname, copy]));
  }

  /** Returns the nodes on which a container of the service is running, according to the engines. */
  async runningOn(service: string): Promise<readonly string[]> {
    const lists = await Promise.all(
      [...this.#nodes].map(async ([name, { engine }]) => ({ name, all: await engine.list(label.managed) })),
    );
    return lists.flatMap(({ name, all }) =>
      all
        .filter(({ state, labels }) => state === "running" && labels[label.taskName]?.startsWith(`${service}.`))
        .map(() => name),
    );
  }

  async untilRunningOn(service: string, node: string): Promise<void> {
    const filters = encodeURIComponent(JSON.stringify({ service: [service], "desired-state": ["running"] }));
    await until(`${service} to run on ${node}`, async () => {
      const [task] = (await this.request("GET", `/tasks?filters=${filters}`)).body;
      return task?.Status.State === "running" && (await this.runningOn(service)).join() === node;
    });
  }

  async startMove(service: string, to: string): Promise<void> {
    const { status, body } = await this.request("POST", `/skein/v1/services/${service}/move?node=${to}`);
    expect(status, JSON.stringify(body)).toBe(200);
  }

  untilMoveEnds(service: string): Promise<ServiceMove> {
    return until("the move to end", async () => {
      const { body } = await this.request("GET", `/skein/v1/services/${service}/move`);
      return (body.State === "completed" || body.State === "failed") && body;
    });
  }

  async move(service: string, to: string): Promise<ServiceMove> {
    await this.startMove(service, to);
    return await this.untilMoveEnds(service);
  }

  async setAvailability(name: string, Availability: string): Promise<void> {
    const { ID, Spec, Version } = (await this.request("GET", `/nodes/${name}`)).body;
    expect(
      (await this.request("POST", `/nodes/${ID}/update?version=${Version.Index}`, { ...Spec, Availability })).status,
    ).toBe(200);
  }
}
