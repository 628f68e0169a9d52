import { join } from "node:path";
import { eventually } from "../cluster.ts";
import { RunScope } from "../run-scope.ts";
import { createCa, issueCertificate } from "./certificates.ts";
import { MemberProcess, type MemberStatus } from "./member-process.ts";
import { Network } from "./network.ts";
import type { Command, Dump } from "./protocol.ts";

const changeDeadlineMs = 90_000;
const agreementDeadlineMs = 90_000;
const commandTimeoutMs = 10_000;

/** A cluster with one process per member, connected by a network that can be partitioned. */
export class ProcessCluster {
  readonly #scope = new RunScope("raft-kill-");
  readonly network = new Network();
  readonly problems: string[] = [];
  /** The leader of each term, used to detect two leaders in one term. */
  readonly leaders = new Map<number, number>();
  readonly #leaseReads: boolean;
  #members: readonly MemberProcess[] = [];
  readonly #removed: MemberProcess[] = [];
  #lastId = 0;

  private constructor(leaseReads: boolean) {
    this.#leaseReads = leaseReads;
  }

  static async create(size: number, leaseReads: boolean): Promise<ProcessCluster> {
    const cluster = new ProcessCluster(leaseReads);
    await createCa(cluster.#certificates);
    for (let at = 0; at < size; at += 1) {
      const member = await cluster.prepare();
      if (at > 0) await cluster.addMember(member);
      else cluster.#members = [member];
    }
    return cluster;
  }

  /** The directory that holds all files of the run. */
  get root(): string {
    return this.#scope.directory;
  }

  /** The processes that are members or are being added. */
  get members(): readonly MemberProcess[] {
    return this.#members;
  }

  get leader(): MemberProcess | undefined {
    const leading = this.#members.filter((member) => member.status.leads);
    return leading.sort((left, right) => right.status.term - left.status.term)[0];
  }

  /** Starts a process without adding it to the cluster. */
  async prepare(): Promise<MemberProcess> {
    this.#lastId += 1;
    const id = this.#lastId;
    await issueCertificate(this.#certificates, id);
    const [listen, address] = [`${getLoopbackHost(id)}:7000`, `${getLoopbackHost(100 + id)}:7000`];
    await this.network.add(id, { listen: address, target: listen });
    const member = new MemberProcess(
      { id, listen, address, directory: join(this.root, String(id)), leaseReads: this.#leaseReads },
      {
        started: (child) => this.#scope.adopt(child),
        status: (status) => this.#watch(id, status),
        problem: (problem) => this.problems.push(problem),
      },
    );
    await member.untilReady();
    return member;
  }

  /** Adds one member and removes another in a single joint change. */
  async replace(departing: MemberProcess, newMember: MemberProcess): Promise<void> {
    this.#members = [...this.#members, newMember];
    const { id, address } = newMember.options;
    const description = `member ${id} to replace member ${departing.id}`;
    await this.#retryCommand({ kind: "replace", id, address, departing: departing.id }, description);
    this.#markRemoved(departing);
  }

  async addMember(member: MemberProcess): Promise<void> {
    if (!this.#members.includes(member)) this.#members = [...this.#members, member];
    const { id, address } = member.options;
    await this.#retryCommand({ kind: "add", id, address }, `member ${id} to be added`);
  }

  async removeMember(member: MemberProcess): Promise<void> {
    await this.#retryCommand({ kind: "remove", id: member.id }, `member ${member.id} to be removed`);
    this.#markRemoved(member);
  }

  async terminateRemoved(): Promise<void> {
    await Promise.all(this.#removed.splice(0).map((member) => member.terminate()));
  }

  /** Starts all stopped members and waits until every member is ready. */
  async startAll(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.untilReady()));
  }

  /**
   * Waits until there is a leader and all members have the same state and membership. This method starts with a quorum
   * read, which waits until a new leader has committed an entry in its term. Before that point, all members could agree
   * on an outdated state.
   */
  async waitForConvergence(): Promise<Dump> {
    const read = { kind: "read", key: "", consistency: "quorum" } as const;
    await this.#retryCommand({ kind: "request", request: read }, "the final quorum read");
    const deadline = performance.now() + agreementDeadlineMs;
    for (;;) {
      const responses = await Promise.all(
        this.#members.map((member) => member.call({ kind: "dump" }, commandTimeoutMs)),
      );
      const dumps = responses.map((response) => (response.kind === "done" ? response.dump : undefined));
      const [first] = dumps;
      const ids = this.#members.map((member) => member.id).sort((left, right) => left - right);
      const complete = first !== undefined && first.members.join() === ids.join();
      const texts = new Set(dumps.map((dump) => JSON.stringify(dump)));
      if (complete && texts.size === 1 && this.leader !== undefined) return first;
      if (performance.now() > deadline) throw new Error(`the members did not converge: ${differences(dumps)}`);
      await new Promise(setImmediate);
    }
  }

  /** Returns the status of every member, for debugging a failure. */
  async describe(): Promise<string> {
    const lines = this.#members.map(async (member) => {
      const response = await member.call({ kind: "dump" }, commandTimeoutMs);
      const dump = response.kind === "done" ? response.dump : undefined;
      const { values, ...rest } = dump ?? { values: [] };
      return `member ${member.id}: ${JSON.stringify({ ...member.status, ...rest, keys: values.length })}`;
    });
    return (await Promise.all(lines)).join("\n");
  }

  async close(options: { readonly keep: boolean }): Promise<void> {
    await Promise.all([...this.#members, ...this.#removed].map((member) => member.terminate()));
    this.network.close();
    this.#scope.clear(options);
  }

  get #certificates(): string {
    return join(this.root, "certificates");
  }

  /**
   * Marks a member as removed. Its process keeps running until `terminateRemoved` is called, which simulates an
   * operator who does not stop a removed member.
   */
  #markRemoved(member: MemberProcess): void {
    this.#members = this.#members.filter((other) => other !== member);
    this.#removed.push(member);
  }

  /**
   * Retries an idempotent command until it succeeds. The command is sent to the leader, or to one member after another.
   */
  async #retryCommand(command: Command, description: string): Promise<void> {
    let done = false;
    let isPending = false;
    let attempt = 0;
    await eventually(
      () => {
        if (done || isPending) return done;
        attempt += 1;
        const member = this.leader ?? this.#members[attempt % this.#members.length];
        isPending = true;
        void member?.call(command, commandTimeoutMs).then((response) => {
          isPending = false;
          done = response.kind === "done";
        });
        return false;
      },
      description,
      changeDeadlineMs,
    );
  }

  #watch(id: number, { leads, term }: MemberStatus): void {
    if (!leads) return;
    const other = this.leaders.get(term) ?? id;
    if (other !== id) this.problems.push(`members ${other} and ${id} were both leader in term ${term}`);
    this.leaders.set(term, id);
  }
}

/**
 * Returns a loopback address that is unique to this test process. No other test can then take a member's port while the
 * member restarts.
 */
function getLoopbackHost(number: number): string {
  return `127.${1 + (process.pid % 250)}.${Math.floor(process.pid / 250) % 250}.${number}`;
}

function differences(dumps: readonly (Dump | undefined)[]): string {
  return dumps
    .map((dump) =>
      dump === undefined ? "no response" : `applied ${dump.appliedIndex}, members ${dump.members.join()}`,
    )
    .join("; ");
}
