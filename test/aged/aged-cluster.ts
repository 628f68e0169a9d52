import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { skein } from "../../cli/test/session.ts";
import type { TestCluster, TestNode } from "../cluster/harness/cluster.ts";
import { create, createData, createServices } from "./objects.ts";
import { digestState } from "./state-digest.ts";

const fixture = fileURLToPath(new URL("../data/large-snapshot-6b3cf54.tgz", import.meta.url));

/**
 * Simulates a cluster's lifetime with real managers, Raft logs, gRPC and CLI, and the default snapshot settings. Only
 * the Docker Engines are faked. `scale` multiplies the number of objects and changes.
 */
export class AgedCluster {
  readonly #world: TestCluster;
  readonly #scale: number;
  readonly #managers = new Map<string, TestNode>();
  #worker: TestNode | undefined;
  /** The state that every manager must have after each step. */
  #expected: readonly string[] = [];
  #changes = 0;

  constructor(world: TestCluster, scale: number) {
    this.#world = world;
    this.#scale = scale;
  }

  /** The steps must run in order, because each depends on the previous steps. */
  get steps(): readonly (readonly [string, () => Promise<void>])[] {
    const steps = [
      ["opens a multi-megabyte snapshot written by 6b3cf54", () => this.#openFixture()],
      ["grows to three managers and a worker", () => this.#grow()],
      ["takes several snapshots and compacts the log", () => this.#age()],
      ["restarts every manager", () => this.#restartAll()],
      ["catches up a follower that was down", () => this.#catchUp()],
      ["adds a manager", () => this.#addManager("m4")],
      ["recovers with --force-new-cluster", () => this.#forceNewCluster()],
      ["backs up, and restores on another host", () => this.#backUpAndRestore()],
    ] as const;
    return steps.map(([name, step]) => [name, () => step().then(() => this.#check())]);
  }

  async #openFixture(): Promise<void> {
    const { directory } = this.#world;
    execFileSync("tar", ["-C", directory, "--no-same-owner", "-xzf", fixture]);
    this.#expected = readFileSync(join(directory, "digest.txt"), "utf8").split("\n");
    expect(this.#snapshotBytes("m1")).toBeGreaterThan(2_000_000);
    // Listen on any free port, because the port stored in the fixture may be in use on this host.
    const identity = join(directory, "m1", "identity.json");
    writeFileSync(
      identity,
      JSON.stringify({ ...JSON.parse(readFileSync(identity, "utf8")), listenAddress: "127.0.0.1:0" }),
    );
    const manager = await this.#start("m1");
    await this.#check();
    const move = { ForceNewCluster: true, AdvertiseAddr: manager.address, ListenAddr: manager.address };
    expect(await manager.request("POST", "/swarm/init", move)).toMatchObject({ status: 200 });
  }

  async #grow(): Promise<void> {
    for (const name of ["m2", "m3"]) await this.#addManager(name);
    const worker = await this.#join("w1", "Worker");
    this.#worker = worker;
    const leader = await this.#leader();
    for (let part = 1; part < this.#scale; part += 1) await createServices(leader, `new${part}`);
    for (let number = 0; number < 5 * this.#scale; number += 1) {
      await createData(leader, "secrets", `secret-${number}`, 500_000);
      await createData(leader, "configs", `config-${number}`, 1_000_000);
    }
    await create(leader, "services", {
      Name: "running",
      // Allow nodes to be unresponsive for a long time. All nodes share one event loop in this test, so heartbeats may
      // be late.
      Labels: { "skein.lost-after": "1h" },
      Mode: { Replicated: { Replicas: 10 } },
      TaskTemplate: {
        ContainerSpec: { Image: "busybox" },
        Placement: { Constraints: [`node.id==${worker.node.state().nodeId}`] },
      },
    });
    const tasks = `/tasks?filters=${JSON.stringify({ service: ["running"] })}`;
    const states = async () => (await leader.request("GET", tasks)).body.map((task: Task) => task.Status.State);
    await expect.poll(states, this.#polling).toEqual(Array(10).fill("running"));
    this.#expected = getDigest(leader);
  }

  /** Commits enough Raft entries to reach both snapshot thresholds: 10,000 entries, and 64 MiB of entries. */
  async #age(): Promise<void> {
    await this.#churn(10_000 * this.#scale, 10);
    await this.#churn(110 * this.#scale, 1_000_000);
    for (const name of this.#managers.keys()) {
      await expect.poll(() => this.#logged(name, "took a snapshot"), this.#polling).toBeGreaterThanOrEqual(2);
    }
  }

  async #restartAll(): Promise<void> {
    const names = [...this.#managers.keys()];
    for (const name of names) await this.#stop(name);
    await Promise.all(names.map((name) => this.#start(name)));
  }

  async #catchUp(): Promise<void> {
    const leader = await this.#leader();
    const { name } = assertPresent(
      [...this.#managers.values()].find((manager) => manager !== leader),
      "a follower",
    );
    const installed = this.#logged(name, "installed a snapshot");
    await this.#stop(name);
    // The follower must fall more than 500 entries behind, because the Raft log keeps the 500 entries that precede a
    // snapshot.
    await this.#churn(600, 10);
    const taken = this.#logged(leader.name, "took a snapshot");
    while (this.#logged(leader.name, "took a snapshot") === taken) await this.#churn(10, 1_000_000);
    await this.#start(name);
    await expect.poll(() => this.#logged(name, "installed a snapshot"), this.#polling).toBeGreaterThan(installed);
  }

  async #addManager(name: string): Promise<void> {
    this.#managers.set(name, await this.#join(name, "Manager"));
    expect(this.#logged(name, "installed a snapshot")).toBeGreaterThan(0);
  }

  async #forceNewCluster(): Promise<void> {
    for (const name of ["m1", "m3", "m4"]) await this.#stop(name);
    const survivor = assertPresent(this.#managers.get("m2"), "m2");
    await expect.poll(() => survivor.node.hasLeader, this.#polling).toBe(false);
    await this.#run(survivor, "swarm", "init", "--force-new-cluster");
  }

  async #backUpAndRestore(): Promise<void> {
    const output = await this.#run(await this.#leader(), "swarm", "backup", "swarm.age");
    writeFileSync(join(this.#world.directory, "key"), output);
    await this.#stop("m2");
    const restored = await this.#start("r1");
    await this.#run(restored, "swarm", "restore", "--key-file", "key", "swarm.age");
    await this.#run(assertPresent(this.#worker, "the worker"), "swarm", "reconnect", restored.address);
    await this.#check();
    await this.#restartAll();
    const leader = await this.#leader();
    const worker = `/nodes/${this.#worker?.node.state().nodeId}`;
    await expect
      .poll(async () => (await leader.request("GET", worker)).body.Status?.State, this.#polling)
      .toBe("ready");
  }

  /** Checks that the cluster accepts writes, every manager has the expected state, and no container was restarted. */
  async #check(): Promise<void> {
    await this.#leader();
    await this.#churn(2, 10);
    for (const manager of this.#managers.values()) {
      // A read on a follower waits until the follower has caught up with the leader's commit index.
      await expect.poll(async () => (await manager.request("GET", "/swarm")).status, this.#polling).toBe(200);
      await expect.poll(() => getDigest(manager), { ...this.#polling, interval: 1_000 }).toEqual(this.#expected);
    }
    const calls = this.#worker?.engine.calls.filter((call) => /^(start|stop)/.test(call));
    if (calls !== undefined) expect(calls).toHaveLength(10);
    expect(this.#world.logs).not.toMatch(/FATAL|failed verification/);
  }

  /** Commits the given number of Raft entries without changing the state. */
  async #churn(entries: number, bytes: number): Promise<void> {
    const leader = await this.#leader();
    for (let done = 0; done < entries; done += 2) {
      this.#changes += 1;
      const id = await createData(leader, "configs", `change-${this.#changes}`, bytes);
      expect((await leader.request("DELETE", `/configs/${id}`)).status).toBe(204);
    }
  }

  async #leader(): Promise<TestNode> {
    const find = () =>
      [...this.#managers.values()].find(
        ({ node }) => node.presumedLeader() !== undefined && node.state().local === "active",
      );
    await expect.poll(() => find()?.name, this.#polling).toBeDefined();
    return assertPresent(find(), "the leader");
  }

  async #join(name: string, role: "Manager" | "Worker"): Promise<TestNode> {
    const leader = await this.#leader();
    const machine = await this.#world.start(name);
    const token = (await leader.request("GET", "/swarm")).body.JoinTokens[role];
    const { status, body } = await machine.request("POST", "/swarm/join", {
      RemoteAddrs: [leader.address],
      JoinToken: token,
    });
    // Transferring a large cluster state can take longer than the request's 20-second timeout, which is the same as in
    // Docker.
    if (status !== 200) expect(body.message).toContain("will continue in the background");
    await expect.poll(() => machine.node.state().local, this.#polling).toBe("active");
    return machine;
  }

  async #start(name: string): Promise<TestNode> {
    const manager = await this.#world.start(name);
    this.#managers.set(name, manager);
    return manager;
  }

  async #stop(name: string): Promise<void> {
    await this.#managers.get(name)?.stop();
    this.#managers.delete(name);
  }

  async #run({ socket }: TestNode, ...args: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await skein(args, {
      host: `unix://${socket}`,
      directory: this.#world.directory,
    });
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
    return stdout;
  }

  #logged(name: string, message: string): number {
    return this.#world.logs.split("\n").filter((line) => line.startsWith(`${name} `) && line.includes(message)).length;
  }

  #snapshotBytes(name: string): number {
    const directory = join(this.#world.directory, name, "raft", "snapshots");
    return Math.max(...readdirSync(directory).map((file) => statSync(join(directory, file)).size));
  }

  get #polling(): { readonly timeout: number } {
    return { timeout: 60_000 + 10_000 * this.#scale };
  }
}

interface Task {
  readonly Status: { readonly State: string };
}

function getDigest({ node }: TestNode): readonly string[] {
  return digestState(assertPresent(node.appliedRows(), "a manager's state"));
}
