import type { Message } from "../../core/types.ts";
import type { ReplayedLog } from "../../io/log/replay.ts";
import { combineLogAndSnapshot, findMissingSnapshotMark } from "../../io/startup.ts";
import { Clock } from "./clock.ts";
import type { SimContext } from "./context.ts";
import { Disk, type StoredSnapshot } from "./disk.ts";
import { DurableLog } from "./durable-log.ts";
import { tickMs } from "./fault-profile.ts";
import { recoverDisk, SimLog } from "./log.ts";
import { Process } from "./process.ts";

const key = Buffer.alloc(32, 7);

/** A simulated host with a disk and a clock, which runs one member process at a time. */
export class Member {
  readonly id: number;
  readonly disk = new Disk();
  readonly clock = new Clock();
  process: Process | undefined;
  /** True if a process is running or starting on this host. */
  up = false;
  #run = 0;
  #failsAtNextSync = false;
  #paused = false;
  #pauses = 0;
  /**
   * The callbacks to run when the paused process resumes. The tick callback is placed either first or last, at random.
   */
  #waiting: (() => void)[] = [];
  readonly #context: SimContext;
  /** Called to trigger a power failure during a sync. Set by the fault injector. */
  onPowerLoss: () => void = () => undefined;

  constructor(id: number, context: SimContext, snapshot: StoredSnapshot | undefined) {
    this.id = id;
    this.#context = context;
    this.disk.snapshot = snapshot;
  }

  get paused(): boolean {
    return this.#paused;
  }

  /** Starts a process. The process replays and syncs the log, and then opens a new segment. */
  start(): void {
    if (this.up) return;
    this.up = true;
    this.#run += 1;
    this.#context.note("starts", this.id);
    this.#scheduleInRun(this.#run, this.#syncMs(), () => this.#recover());
  }

  /** Kills the process. If the power also fails, unsynced data may be lost. */
  crash(power: boolean): void {
    if (!this.up) return;
    this.up = false;
    this.#failsAtNextSync = false;
    this.#run += 1;
    this.#paused = false;
    this.#waiting = [];
    const { process } = this;
    this.process = undefined;
    process?.handleCrash();
    this.#context.note(power ? "loses power" : "is killed", this.id);
    if (power && this.disk.failPower(this.#context.random)) {
      this.#context.counts.tornWrites += 1;
      this.#context.note("has a torn write", this.id);
    }
  }

  /** Pauses the process, like SIGSTOP or a long garbage collection. The rest of the simulation keeps running. */
  pause(ms: number): void {
    if (!this.up || this.#paused) return;
    this.#paused = true;
    this.#pauses += 1;
    const pause = this.#pauses;
    this.#context.note("pauses", this.id, ms);
    this.#context.queue.after(ms, () => {
      if (pause === this.#pauses) this.resume();
    });
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    this.#context.note("resumes", this.id);
    // Check leases now, because the resumed process may handle a client read before it processes the missed ticks.
    this.#context.checkLeases();
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const run of waiting) run();
  }

  receive(message: Message): void {
    this.#deliver(this.#run, () => this.process?.receive(message));
  }

  /** Delivers a snapshot to this member. The `taken` callback runs once a process has received the snapshot. */
  receiveSnapshot(message: Message, snapshot: StoredSnapshot, taken: () => void): void {
    this.#deliver(this.#run, () => {
      if (this.process === undefined) return;
      this.process.receiveSnapshot(message, snapshot);
      taken();
    });
  }

  /** Delivers a client call. The call is deferred while the process is paused, and lost if the process crashes. */
  call(action: (process: Process) => void): void {
    this.#deliver(this.#run, () => {
      if (this.process !== undefined) action(this.process);
    });
  }

  #recover(): void {
    const { profile, random, queue } = this.#context;
    const { disk } = this;
    const run = this.#run;
    const secret = profile.encrypted ? key : undefined;
    const keepFrom = (disk.snapshot?.mark.index ?? 0) - profile.keepEntries;
    const recovered = recoverDisk(disk, { key: secret, keepFrom });
    const tail = disk.files.at(-1);
    this.#scheduleInRun(run, tail === undefined ? 1 : this.#syncMs(), () => {
      if (tail !== undefined) tail.synced = tail.written;
      disk.durable = new DurableLog();
      disk.durable.adoptRecovered(recovered);
      const log = new SimLog(
        {
          id: this.id,
          disk,
          random,
          segmentBytes: profile.segmentBytes,
          key: secret,
          after: (ms, then) => queue.after(ms, then),
          runInProcess: (then) => this.#deliver(run, then),
          onFull: () => this.process?.diskFull(),
          onSpace: () => this.process?.diskHasSpace(),
          onNewFile: () => {
            this.#context.counts.rollOvers += 1;
          },
          onSync: (durationMs) => this.#maybeFail(run, durationMs),
        },
        recovered,
      );
      log.open(() => this.#startProcess(run, log, recovered));
    });
  }

  /** Schedules a power failure during the next sync, because writes can be torn at that time. */
  failAtNextSync(): void {
    this.#failsAtNextSync = true;
  }

  #maybeFail(run: number, durationMs: number): void {
    if (!this.#failsAtNextSync) return;
    this.#failsAtNextSync = false;
    this.#context.queue.after(this.#context.random.below(durationMs), () => {
      if (run === this.#run) this.onPowerLoss();
    });
  }

  #startProcess(run: number, log: SimLog, recovered: ReplayedLog): void {
    const { profile, queue, counts } = this.#context;
    const { snapshot } = this.disk;
    const file = snapshot && { header: { ...snapshot.mark, addresses: new Map<number, string>() }, path: "" };
    const saved = combineLogAndSnapshot(recovered, file, { directory: "simulated", keepEntries: profile.keepEntries });
    const ticks = (): number => this.clock.read(queue.now) / tickMs;
    const after = (ms: number, then: () => void): void => this.#scheduleInRun(run, ms, then);
    const mark = findMissingSnapshotMark(recovered, saved);
    if (mark !== undefined) log.append({ hard: undefined, mark, entries: [], mustSync: true, done: () => undefined });
    counts.restarts += 1;
    this.process = new Process({ id: this.id, run, context: this.#context, disk: this.disk, log, ticks, after }, saved);
    this.#startTicker(run);
  }

  /** Ticks like the real Ticker. A single missed tick runs late. If several ticks were missed, they are dropped. */
  #startTicker(run: number): void {
    const { queue, random } = this.#context;
    const { clock } = this;
    let due = clock.read(queue.now) + tickMs;
    const fire = (): void => {
      const now = clock.read(queue.now);
      const missed = Math.floor((now - due) / tickMs);
      this.process?.tick();
      due = missed > 1 ? now + tickMs : due + tickMs;
      if (missed === 1) {
        this.process?.tick();
        due += tickMs;
      }
      plan();
    };
    // Timers fire a little late.
    const plan = (): void => queue.after(clock.trueMs(tickMs + random.below(3)), () => this.#deliver(run, fire, true));
    queue.after(clock.trueMs(tickMs), () => this.#deliver(run, fire, true));
  }

  #scheduleInRun(run: number, ms: number, then: () => void): void {
    this.#context.queue.after(ms, () => this.#deliver(run, then));
  }

  /** Runs a callback now, or when the process resumes. Drops the callback if the process has been replaced. */
  #deliver(run: number, then: () => void, first = false): void {
    if (run !== this.#run || !this.up) return;
    if (!this.#paused) then();
    else if (first && this.#context.random.chance(0.5)) this.#waiting.unshift(() => this.#deliver(run, then));
    else this.#waiting.push(() => this.#deliver(run, then));
  }

  #syncMs(): number {
    return this.disk.drawSyncMs(this.#context.random);
  }
}
