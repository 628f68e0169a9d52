import { rmSync } from "node:fs";
import { getStatePaths } from "../../../node/state/identity.ts";
import type { Random } from "../../../raft/test/random.ts";
import { type TestCluster, type TestNode, until } from "./cluster.ts";

const names = ["m1", "m2", "m3", "m4", "m5"];

/** The weight of each kind of event. `leader` refers to the node that is the leader when the event begins. */
const kinds: readonly (readonly [number, string])[] = [
  [5, "promote"],
  [5, "demote"],
  [3, "demote leader"],
  [3, "stop"],
  [2, "stop leader"],
  [5, "start"],
  [3, "restart"],
  [1, "restart leader"],
  [2, "remove"],
  [2, "leave"],
  [1, "wipe"],
  [2, "join Worker"],
  [2, "join Manager"],
  [2, "create"],
  [2, "rest"],
  [3, "lock"],
  [1, "open"],
];
const weightedKinds = kinds.flatMap(([weight, kind]) => Array.from({ length: weight }, () => kind));
/**
 * These events never run concurrently with another event. Otherwise one manager could fail permanently while another
 * manager is leaving, and quorum could be lost. The `rest` event is in this list because it needs an idle cluster.
 */
const exclusiveKinds = ["leave", "wipe", "rest"];
const concurrentKinds = weightedKinds.filter((kind) => !exclusiveKinds.includes(kind));

/** Generates random events as lines of text. Events on the same line run concurrently. */
export function generateEvents(random: Random): readonly string[] {
  const pickEvent = (from: readonly string[]): string => {
    const [verb, object = random.pick(names)] = (random.pick(from) ?? "rest").split(" ");
    return verb === "join" ? `join ${random.pick(names)} ${object}` : `${verb} ${object}`;
  };
  const line = (): string =>
    random.chance(0.3) ? `${pickEvent(concurrentKinds)} & ${pickEvent(concurrentKinds)}` : pickEvent(weightedKinds);
  return Array.from({ length: 6 + random.below(10) }, line);
}

/** The fields of Docker API nodes, services and tasks that this file reads. */
interface Row {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: { readonly Name: string; readonly Role: string };
  readonly NodeID: string;
  readonly DesiredState: string;
  readonly Status: { readonly State: string };
}

const replicas = 4;
const service = (name: string, Replicas: number) => ({
  Name: name,
  TaskTemplate: { ContainerSpec: { Image: "busybox" } },
  Mode: { Replicated: { Replicas } },
});

/**
 * A swarm that is subjected to random events. Requests may fail and nodes may restart, but all nodes must converge
 * afterwards.
 */
export class RandomSwarm {
  readonly #cluster: TestCluster;
  readonly #machines = new Map<string, TestNode>();
  readonly #stopped = new Set<string>();
  /**
   * The latest start or stop operation of each node. A node's next operation waits until this operation has finished.
   */
  readonly #powerChanges = new Map<string, Promise<void>>();
  /** The services that the API has confirmed as created. */
  readonly #created = ["web"];
  /** The unlock keys that the API has returned to the operator. */
  readonly #unlockKeys: string[] = [];

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  async begin(): Promise<void> {
    for (const name of names) this.#machines.set(name, await this.#cluster.start(name));
    const first = this.#machine("m1");
    await first.request("POST", "/swarm/init", {});
    await first.request("POST", "/services/create", service("web", replicas));
    for (const name of ["m2", "m3"]) await this.#join(name, "Manager");
    for (const name of ["m4", "m5"]) await this.#join(name, "Worker");
  }

  async runLine(line: string): Promise<void> {
    this.#cluster.note(line);
    await Promise.all(line.split(" & ").map((command) => this.#runEvent(command)));
  }

  /** Starts every node, removes failed nodes as an operator would, and waits until all nodes converge. */
  async converge(): Promise<void> {
    this.#cluster.note("rest");
    for (const name of names) await this.#setPower(name, true);
    let last = "";
    await until("agreement", async () => {
      last = (await this.#removeFailedNodes()) ?? (await this.#findInconsistency()) ?? "";
      return last === "";
    }).catch((error: unknown) => {
      throw new Error(`the nodes did not converge: ${last}`, { cause: error });
    });
  }

  async #runEvent(command: string): Promise<void> {
    const [verb, object = "", role = ""] = command.split(" ");
    const name = object === "leader" ? this.#leader?.name : object;
    if (name === undefined) return;
    switch (verb) {
      case "promote":
        return await this.#setRole(name, "manager");
      case "demote":
        return await this.#setRole(name, "worker");
      case "stop":
        return await this.#setPower(name, false);
      case "start":
        return await this.#setPower(name, true);
      case "restart":
        await this.#setPower(name, false);
        return await this.#setPower(name, true);
      case "remove":
        await this.#request(this.#manager, "DELETE", `/nodes/${this.#getNodeId(name)}?force=1&accept=*`);
        return;
      case "wipe":
        return await this.#wipe(name);
      case "leave":
        return await this.#leave(name);
      case "join":
        return await this.#join(name, role);
      case "lock":
        return await this.#lock(true);
      case "open":
        return await this.#lock(false);
      case "create":
        return await this.#create();
      default:
        return await this.converge();
    }
  }

  /** Sends a request. Returns status 0 if the node stops during the request. */
  async #request(
    testNode: TestNode | undefined,
    ...args: Parameters<TestNode["request"]>
  ): ReturnType<TestNode["request"]> {
    const none = { status: 0, body: {} };
    return (
      (await testNode?.request(...args).catch((error: unknown) => ({ ...none, body: { message: `${error}` } }))) ?? none
    );
  }

  async #setRole(name: string, Role: string): Promise<void> {
    const via = this.#manager;
    const { status, body } = await this.#request(via, "GET", `/nodes/${this.#getNodeId(name)}`);
    if (status !== 200) return;
    await this.#request(via, "POST", `/nodes/${body.ID}/update?version=${body.Version.Index}`, { ...body.Spec, Role });
  }

  async #setPower(name: string, on: boolean): Promise<void> {
    const before = this.#powerChanges.get(name);
    const work = async (): Promise<void> => {
      await before;
      if (this.#stopped.has(name) !== on) return;
      if (!on) {
        this.#stopped.add(name);
        await this.#machine(name).stop();
      } else {
        const testNode = await this.#cluster.start(name);
        await this.#unlock(testNode);
        this.#machines.set(name, testNode);
        this.#stopped.delete(name);
      }
    };
    const done = work();
    this.#powerChanges.set(name, done);
    await done;
  }

  /** Enables autolock with a new unlock key, or disables autolock. */
  async #lock(AutoLockManagers: boolean): Promise<void> {
    const via = this.#manager;
    const { status, body } = await this.#request(via, "GET", "/swarm");
    if (status !== 200) return;
    const spec = { ...body.Spec, EncryptionConfig: { AutoLockManagers } };
    await this.#request(via, "POST", `/swarm/update?version=${body.Version.Index}&rotateManagerUnlockKey=true`, spec);
    const { UnlockKey } = (await this.#request(via, "GET", "/swarm/unlockkey")).body;
    if (typeof UnlockKey === "string" && UnlockKey !== "") this.#unlockKeys.push(UnlockKey);
  }

  /** Tries the known unlock keys, newest first. */
  async #unlock(testNode: TestNode): Promise<void> {
    for (const UnlockKey of this.#unlockKeys.toReversed()) {
      if (testNode.node.state().local !== "locked") return;
      const { status, body } = await this.#request(testNode, "POST", "/swarm/unlock", { UnlockKey });
      this.#cluster.note(`unlock of ${testNode.name} returned ${status} ${body.message ?? ""}`);
    }
  }

  /** Makes a node leave the swarm with `--force`. */
  async #leave(name: string): Promise<void> {
    if (await this.#isExpendable(name)) await this.#request(this.#machine(name), "POST", "/swarm/leave?force=1");
  }

  /** Stops a node, deletes its Raft log and starts it again. */
  async #wipe(name: string): Promise<void> {
    if (!(await this.#isExpendable(name))) return;
    await this.#setPower(name, false);
    rmSync(getStatePaths(this.#machine(name).stateDir).raft, { recursive: true, force: true });
    await this.#setPower(name, true);
  }

  /**
   * Returns true if the swarm would keep quorum after a permanent failure of this node. For a manager, returns false
   * until the cluster has converged.
   */
  async #isExpendable(name: string): Promise<boolean> {
    if (this.#stopped.has(name)) return false;
    if (this.#machine(name).node.state().role !== "manager") return true;
    return (this.#leader?.node.raftMembers.length ?? 0) > 2 && (await this.#findInconsistency()) === undefined;
  }

  async #join(name: string, role: string): Promise<void> {
    const [testNode, via] = [this.#machine(name), this.#manager];
    if (this.#stopped.has(name) || via === undefined) return;
    const JoinToken = (await this.#request(via, "GET", "/swarm")).body.JoinTokens?.[role];
    await this.#request(testNode, "POST", "/swarm/join", { RemoteAddrs: [via.address], JoinToken });
  }

  async #create(): Promise<void> {
    const name = `s${this.#created.length}`;
    const reply = await this.#request(this.#manager, "POST", "/services/create", service(name, 0));
    if (reply.status === 201) this.#created.push(name);
  }

  /**
   * Removes failed nodes, as an operator would. Returns a description of the remaining work, or undefined if no work
   * remains.
   */
  async #removeFailedNodes(): Promise<string | undefined> {
    const via = this.#manager;
    if (via === undefined) return "there is no manager";
    const { status, body } = await this.#request(via, "GET", "/nodes");
    if (status !== 200) return `failed to list nodes: ${body.message}`;
    const rows: readonly Row[] = body;
    const lost = this.#running.filter(({ node }) => {
      const { local, nodeId } = node.state();
      return local !== "inactive" && !rows.some(({ ID }) => ID === nodeId);
    });
    for (const { name, node } of lost) {
      const reply = await this.#request(this.#machine(name), "POST", "/swarm/leave?force=1");
      if (reply.status !== 200) return `${name} (${node.state().nodeId}) failed to leave: ${reply.body.message}`;
    }
    const gone = rows.find(({ ID }) => !this.#running.some(({ node }) => node.state().nodeId === ID));
    if (gone === undefined) return undefined;
    await this.#request(via, "POST", `/nodes/${gone.ID}/update?version=${gone.Version.Index}`, {
      ...gone.Spec,
      Role: "worker",
    });
    const reply = await this.#request(via, "DELETE", `/nodes/${gone.ID}?force=1&accept=*`);
    return `removal of ${gone.ID} returned ${reply.status} ${reply.body.message}`;
  }

  async #findInconsistency(): Promise<string | undefined> {
    const leader = this.#leader;
    if (leader === undefined) return "there is no leader";
    const { status, body } = await this.#request(leader, "GET", "/nodes");
    if (status !== 200) return `failed to list nodes: ${body.message}`;
    const rows: readonly Row[] = body;
    const members = this.#running.filter(({ node }) => node.state().local !== "inactive");
    for (const { name, node } of members) {
      const { nodeId, role, controlAvailable } = node.state();
      const row = rows.find(({ ID }) => ID === nodeId);
      if (row?.Status.State !== "ready") return `${name} is ${row?.Status.State}`;
      if (row.Spec.Role !== role) return `${name} is a ${role} but should be a ${row.Spec.Role}`;
      if (controlAvailable !== (role === "manager"))
        return `${name} is a ${role} but its components do not match that role`;
    }
    const managers = members.filter(({ node }) => node.state().role === "manager").map(({ address }) => address);
    const voters = leader.node.raftMembers.filter(({ learner }) => !learner).map(({ address }) => address);
    if (`${managers.sort()}` !== `${voters.sort()}`) return `voters (${voters}) do not match managers (${managers})`;
    return await this.#findMissingWork(leader);
  }

  async #findMissingWork(leader: TestNode): Promise<string | undefined> {
    const services: readonly Row[] = (await this.#request(leader, "GET", "/services")).body;
    const lost = this.#created.find((name) => !services.some(({ Spec }) => Spec.Name === name));
    if (lost !== undefined) return `service ${lost} is missing`;
    const tasks: readonly Row[] = (await this.#request(leader, "GET", "/tasks")).body;
    const running = tasks.filter(({ DesiredState }) => DesiredState === "running");
    const states = running.map(({ Status }) => Status.State);
    if (states.length !== replicas || states.some((state) => state !== "running"))
      return `unexpected task states: ${states}`;
    const containers = this.#running.flatMap(({ name, engine }) =>
      [...engine.containers.values()]
        .filter(({ state }) => state === "running")
        .map((pickEvent) => `${name} ${pickEvent.name}`),
    );
    const desired = running.map(({ ID, NodeID }) => {
      const on = this.#running.find(({ node }) => node.state().nodeId === NodeID);
      return containers.find((container) => container.startsWith(`${on?.name} `) && container.endsWith(ID));
    });
    if (containers.length === replicas && !desired.includes(undefined)) return undefined;
    return `containers (${containers}) do not match tasks (${running.map(({ ID }) => ID)})`;
  }

  get #running(): readonly TestNode[] {
    return [...this.#machines.values()].filter(({ name }) => !this.#stopped.has(name));
  }

  get #leader(): TestNode | undefined {
    return this.#running.find(({ node }) => node.isLeader);
  }

  /** Returns the last available manager, which is usually not the leader. */
  get #manager(): TestNode | undefined {
    return this.#running.findLast(({ node }) => node.state().controlAvailable);
  }

  #getNodeId(name: string): string | undefined {
    return this.#machine(name).node.state().nodeId;
  }

  #machine(name: string): TestNode {
    const testNode = this.#machines.get(name);
    if (testNode === undefined) throw new Error(`unknown node ${name}`);
    return testNode;
  }
}
