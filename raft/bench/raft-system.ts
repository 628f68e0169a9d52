import { randomBytes } from "node:crypto";
import { join } from "node:path";
import type { RaftStatus } from "../io/types.ts";
import { freePort } from "../test/free-port.ts";
import type { RunScope } from "../test/run-scope.ts";
import type { Certificate } from "./certificate.ts";
import { Worker } from "./ipc.ts";
import type { MemberCalls, MemberSetup } from "./member.ts";
import { putPath } from "./put.ts";
import { poll, type System } from "./system.ts";

export interface RaftSystemOptions {
  readonly name: string;
  readonly encrypted: boolean;
  readonly scope: RunScope;
  readonly certificate: Certificate;
  readonly ballastBytes?: number;
  readonly snapshotEntries?: number;
  readonly front?: string;
  /** Optionally puts a proxy in front of a member. Returns the address that peers and clients should use. */
  readonly between?: (id: number, address: string) => Promise<string>;
}

/** A cluster member and its process. A restarted process uses the same settings. */
export class Member {
  readonly setup: MemberSetup;
  readonly #scope: RunScope;
  worker: Worker<MemberCalls>;

  constructor(scope: RunScope, setup: MemberSetup) {
    this.#scope = scope;
    this.setup = setup;
    this.worker = this.#start();
  }

  restart(): void {
    this.worker = this.#start();
  }

  #start(): Worker<MemberCalls> {
    return new Worker<MemberCalls>(this.#scope, join(import.meta.dirname, "member.ts"), this.setup);
  }
}

/** A raft-ts cluster on loopback, with one process and one directory per member. */
export class RaftSystem implements System {
  readonly path = putPath.raft;
  readonly members: Member[] = [];
  readonly #options: RaftSystemOptions;
  readonly #key = randomBytes(32).toString("hex");

  private constructor(options: RaftSystemOptions) {
    this.#options = options;
  }

  static async start(options: RaftSystemOptions): Promise<RaftSystem> {
    const system = new RaftSystem(options);
    const firstMember = await system.prepare();
    for (let count = 1; count < 3; count += 1) {
      const { id, address } = (await system.prepare()).setup;
      await poll(
        "the first member to become leader",
        async () => (await firstMember.worker.call("status", {})).role === "leader" || undefined,
      );
      await firstMember.worker.call("add", { id, address });
    }
    return system;
  }

  /** Starts a process without adding it to the cluster. Only the first process bootstraps the cluster. */
  async prepare(): Promise<Member> {
    const { scope, certificate, encrypted, name, ballastBytes, snapshotEntries, front, between } = this.#options;
    const id = this.members.length + 1;
    const port = await freePort();
    const direct = `127.0.0.1:${port}`;
    const member = new Member(scope, {
      id,
      port,
      address: between === undefined ? direct : await between(id, direct),
      directory: join(scope.directory, `${name.replaceAll(/\W+/g, "-")}-${id}`),
      certificate,
      found: id === 1,
      ...(encrypted ? { encryptionKey: this.#key } : {}),
      ...(ballastBytes === undefined ? {} : { ballastBytes }),
      ...(snapshotEntries === undefined ? {} : { snapshotEntries }),
      ...(front === undefined ? {} : { front }),
    });
    this.members.push(member);
    await member.worker.call("status", {});
    return member;
  }

  get name(): string {
    return this.#options.name;
  }

  get pids(): readonly number[] {
    return this.members.map(({ worker }) => worker.pid);
  }

  get addresses(): readonly string[] {
    return this.members.map(({ setup }) => setup.address);
  }

  async leader(): Promise<string> {
    return (await this.waitForLeader()).setup.address;
  }

  /** Waits until all members follow the same leader, and returns that leader. */
  waitForLeader(): Promise<Member> {
    return poll("a leader", async () => {
      const states = await Promise.all(this.members.map(({ worker }) => worker.call("status", {})));
      const [first] = states;
      if (first === undefined || states.some((state) => !haveSameLeader(state, first))) return undefined;
      return this.members.find(({ setup }) => setup.id === first.leaderId);
    });
  }

  sleep(): void {
    for (const { worker } of this.members) worker.process.kill("SIGSTOP");
  }

  resume(): void {
    for (const { worker } of this.members) worker.process.kill("SIGCONT");
  }

  async close(): Promise<void> {
    await Promise.all(this.members.map(({ worker }) => worker.quit()));
  }
}

function haveSameLeader(status: RaftStatus, other: RaftStatus): boolean {
  return status.leaderId > 0 && status.leaderId === other.leaderId && status.term === other.term;
}
