import { expect, test } from "vitest";
import type { DesiredAssignments } from "../../manager/assign/assigner.ts";
import { SharedPart } from "../../manager/assign/shared-part.ts";
import { type AssignmentPart, AssignmentStream } from "../../manager/io/dispatcher/assignment-stream.ts";
import { flattenAssignments } from "../../manager/plan/scenario/items.ts";
import { asId } from "../../model/shared/id.ts";
import { type AssignmentItem, type Assignments, getItemKey } from "../../model/task/assignment.ts";
import { Random } from "../../raft/test/random.ts";
import { AssignmentReader } from "../../worker/assignment-set.ts";
import { parseAssignmentPart } from "../../worker/io/session/assignment-part.ts";
import { buildInventory } from "../../worker/io/session/bucket-digests.ts";
import { toText } from "./worker.ts";

/*
 * Tests that one worker's assignments stay in sync while the leader keeps changing. The test uses few items and few
 * states, so that changes often cancel each other out while the worker is disconnected. `SEED=n` replays one run.
 */

const seed = process.env["SEED"];
const seeds = seed === undefined ? Array.from({ length: 1_500 }, (_, at) => at) : [Number(seed)];

test("resynchronizes a worker's assignments despite unreliable message delivery", () => {
  for (const item of seeds) {
    const random = new Random(item);
    const simulation = new SyncSimulation(random);
    for (let steps = 0; steps < 60; steps += 1) {
      simulation.step();
      if (random.chance(0.2)) expect(simulation.settled(), `SEED=${item}, step ${steps}`).toBe(simulation.desired());
    }
  }
});

interface Connection {
  readonly stream: AssignmentStream;
  readonly reader: AssignmentReader;
  /** The messages in flight to the worker. */
  readonly messages: AssignmentPart[];
}

class SyncSimulation {
  readonly #random: Random;
  /**
   * The stored objects from which the assignments are built, grouped by part. All managers have the same objects, but
   * each manager builds its own copy of each part.
   */
  readonly #rows = new Map(partNames.map((name) => [name, new Map<string, AssignmentItem>()]));
  #parts = new Map<string, SharedPart>();
  readonly #own = new Map<string, AssignmentItem>();
  #networks: readonly string[] = [];
  /** Reverts the last change. */
  #undo: () => void = () => undefined;
  #held: Assignments = new Map();
  #connection: Connection;
  /**
   * The connection to the previous leader. Messages on this connection can still arrive until the worker receives the
   * first message from the new leader.
   */
  #previous: Connection | undefined;

  constructor(random: Random) {
    this.#random = random;
    this.#changeLeader();
    this.#connection = this.#sendHello();
  }

  step(): void {
    const happenings = [
      ...Array.from({ length: 6 }, () => () => this.#change()),
      ...Array.from({ length: 3 }, () => () => this.#updateAssignments()),
      ...Array.from({ length: 4 }, () => () => void this.#deliver()),
      ...Array.from({ length: 3 }, () => () => this.#changeLeader()),
      () => this.#cut(),
      () => this.#restart(),
      () => this.#move(),
    ];
    this.#random.pick(happenings)?.();
  }

  /** Delivers all in-flight messages, and returns the worker's assignments. */
  settled(): string {
    this.#updateAssignments();
    while (this.#deliver());
    return toText(this.#held);
  }

  desired(): string {
    return toText(flattenAssignments(this.#desired()));
  }

  #change(): void {
    const random = this.#random;
    if (random.chance(0.3)) {
      this.#undo();
      return;
    }
    const items =
      random.pick([
        buildPeerItems,
        buildPortItems,
        () => buildEndpointItems("n1"),
        () => buildEndpointItems("n2"),
        buildOwnItems,
      ])?.() ?? [];
    const item = random.pick(items);
    if (item === undefined) return;
    const [key, name] = [getItemKey(item), getPartName(item)];
    const rows = name === undefined ? this.#own : this.#rows.get(name);
    const before = rows?.get(key);
    const set = (now: AssignmentItem | undefined): void => {
      if (now === undefined) rows?.delete(key);
      else rows?.set(key, now);
      const part = name === undefined ? undefined : this.#parts.get(name);
      if (now === undefined) part?.drop(key);
      else part?.put(now);
    };
    set(random.chance(0.4) ? undefined : item);
    this.#undo = () => set(before);
  }

  /** Changes the networks on which the worker has tasks. */
  #move(): void {
    this.#networks = ["n1", "n2"].filter(() => this.#random.chance(0.5));
  }

  /**
   * Switches to a new leader. That leader has built the assignments from the same objects, but in a different order.
   */
  #changeLeader(): void {
    this.#parts = new Map(partNames.map((name) => [name, new SharedPart()]));
    for (const [name, rows] of this.#rows)
      for (const item of [...rows.values()].reverse()) this.#parts.get(name)?.put(item);
    if (this.#connection === undefined) return;
    this.#previous = this.#connection;
    this.#connection = this.#sendHello();
  }

  #sendHello({ isRestart = false } = {}): Connection {
    // A restarted worker discards any assignments that it had only partly received.
    const held =
      (isRestart ? undefined : this.#connection?.reader.withPartiallyReceivedItems(this.#held)) ?? this.#held;
    const stream = new AssignmentStream(buildInventory(held));
    return { stream, reader: new AssignmentReader(held), messages: [] };
  }

  #cut(): void {
    this.#previous = undefined;
    this.#connection = this.#sendHello();
  }

  #restart(): void {
    this.#held = new Map(
      JSON.parse(JSON.stringify([...this.#held].filter(([, { kind }]) => kind !== "secret"))) as [
        string,
        AssignmentItem,
      ][],
    ); // The cast is safe because the items survive the JSON round trip unchanged.
    this.#previous = undefined;
    this.#connection = this.#sendHello({ isRestart: true });
  }

  #updateAssignments(): void {
    const { stream, messages } = this.#connection;
    // Split each message in two, to simulate how large messages are sent.
    for (const { put, drop, ...shared } of stream.next(this.#desired())) {
      messages.push({ ...shared, put: [], drop: [], last: false }, { ...shared, put, drop, shared: [], kept: [] });
    }
  }

  /**
   * Delivers one message, or returns false if none is in flight. After a new leader's first message, the previous
   * leader's messages are dropped.
   */
  #deliver(): boolean {
    const previous = this.#random.chance(0.7) ? this.#previous : undefined;
    const connection = (previous?.messages.length ?? 0) > 0 && previous !== undefined ? previous : this.#connection;
    if (connection === this.#connection && connection.messages.length > 0) this.#previous = undefined;
    const message = connection.messages.shift();
    if (message !== undefined)
      this.#held = connection.reader.read(this.#held, parseAssignmentPart(message)) ?? this.#held;
    return message !== undefined;
  }

  #desired(): DesiredAssignments {
    const names = ["peer", "port", ...this.#networks];
    return { own: new Map(this.#own), shared: names.flatMap((name) => this.#parts.get(name) ?? []) };
  }
}

const partNames = ["peer", "port", "n1", "n2"];

function getPartName(item: AssignmentItem): string | undefined {
  if (item.kind === "port") return item.mode === "ingress" ? "port" : undefined;
  if (item.kind === "endpoint") return item.networkId;
  return item.kind === "peer" ? "peer" : undefined;
}

function buildPeerItems(): readonly AssignmentItem[] {
  return ["1a", "2a", "1b"].flatMap((id) =>
    [1, 2].map((slice) => ({ kind: "peer", nodeId: asId(id), slice, dataPathAddress: "" }) as const),
  );
}

function buildEndpointItems(network: string): readonly AssignmentItem[] {
  const place = { networkId: asId<"network">(network), nodeId: asId<"node">("1a"), dataPathAddress: "" };
  return ["t1", "u1", "t2"].flatMap((id) =>
    ["10.0.0.1", "10.0.0.2"].map((address) => ({ kind: "endpoint", taskId: asId(id), address, ...place }) as const),
  );
}

function buildPortItems(mode: "ingress" | "host" = "ingress"): readonly AssignmentItem[] {
  return [80, 90].flatMap((publishedPort) =>
    ["s1", "s2"].map((id) => {
      const service = { serviceId: asId<"service">(id), backends: [] };
      return { kind: "port", protocol: "tcp", publishedPort, mode, ...service } as const;
    }),
  );
}

function buildOwnItems(): readonly AssignmentItem[] {
  const secrets = ["x", "y"].map((data) => ({ kind: "secret", id: "1a", name: "s", data }) as const);
  return [...secrets, ...buildPortItems("host")];
}
