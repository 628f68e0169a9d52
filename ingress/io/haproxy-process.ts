import { type ChildProcess, execFile, type StdioOptions, spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { getErrorMessage } from "../../base/error.ts";
import { watchForHang } from "./hang-watchdog.ts";
import { sendCommand } from "./runtime-api.ts";

export interface HaproxyProcessOptions {
  /** The HAProxy binary. */
  readonly binary: string;
  readonly configFile: string;
  /** The directory for the sockets and the PID file. HAProxy's user must be able to write to it. */
  readonly runDirectory: string;
  /** The unprivileged user that HAProxy runs as. If absent, it runs as the current user. */
  readonly user?: { readonly uid: number; readonly gid: number } | undefined;
  /** See `watchForHang`. */
  readonly hangTimeoutMs?: number | undefined;
  readonly log: (message: string) => void;
}

/** `PF_KTHREAD` in the flags of `/proc/PID/stat`. */
const kernelThreadFlag = 0x20_0000;
const pollIntervalMs = 10;
const stateChangeTimeoutMs = 30_000;
/** HAProxy does not inherit skeind's environment variables, because they can contain credentials. */
const spawnOptions = {
  env: {
    PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    // Lua's garbage collector frees its objects in bursts. By default, glibc caches only seven objects of each size.
    GLIBC_TUNABLES: "glibc.malloc.tcache_count=512:glibc.malloc.trim_threshold=8388608",
  },
  cwd: "/",
  maxBuffer: 2 ** 26,
};

/**
 * Controls an HAProxy daemon in master-worker mode. The daemon is not a child process, so it keeps serving while
 * `skeind` restarts. After the restart, `skeind` finds the daemon through its PID file.
 */
export class HaproxyProcess {
  readonly runtimeSocket: string;
  readonly #masterSocket: string;
  readonly #pidFile: string;
  readonly #options: HaproxyProcessOptions;
  #version: string | undefined;
  #lastWorker: number | undefined;

  constructor(options: HaproxyProcessOptions) {
    this.#options = options;
    this.runtimeSocket = `${options.runDirectory}/runtime.sock`;
    this.#masterSocket = `${options.runDirectory}/master.sock`;
    this.#pidFile = `${options.runDirectory}/haproxy.pid`;
  }

  /** The major and minor version of the worker that `findWorker` found last. */
  get version(): string | undefined {
    return this.#version;
  }

  /** Returns the PID of the master process, or undefined if HAProxy is not running. */
  async findMaster(): Promise<number | undefined> {
    const pid = Number.parseInt(await readFile(this.#pidFile, "utf8").catch(() => ""), 10);
    // Verify the command line of the process. The PID may have been reused, and HAProxy's unprivileged user could have
    // written any PID to the file.
    return (await this.#isRunning(pid)) ? pid : undefined;
  }

  async #isRunning(pid: number): Promise<boolean> {
    return (await readCommandLine(pid)).includes(this.#options.configFile);
  }

  /** Returns HAProxy's error messages for the configuration file, or undefined if it is valid. */
  checkConfig(): Promise<string | undefined> {
    return this.#run(["-c"]);
  }

  /** Throws an error that names the fix if HAProxy is missing or too old. */
  async checkVersion(): Promise<void> {
    const { stdout } = await promisify(execFile)(this.#options.binary, ["-v"], spawnOptions).catch((error: unknown) => {
      throw new Error(`failed to run HAProxy: ${getErrorMessage(error)}; install the package haproxy`);
    });
    const [, version] = /version ([01]\.\d+|2\.[0-3])\b/.exec(stdout) ?? [];
    if (version !== undefined)
      throw new Error(`failed to run HAProxy: version ${version} is too old; install 2.6 or later`);
  }

  /**
   * Waits for any reload or shutdown in progress, and returns the PID of the master process if HAProxy is still
   * running. The master ignores signals during a reload. The reload is complete once the master's socket responds.
   */
  async waitUntilSettled(): Promise<number | undefined> {
    await this.#waitOrKill(
      "respond",
      async () => (await this.findMaster()) === undefined || (await this.listWorkers().catch(() => [])).length > 0,
    );
    return await this.findMaster();
  }

  /** Starts HAProxy, or reloads it without closing connections. Returns the new worker's PID once it accepts requests. */
  async startOrReload(): Promise<number> {
    const master = await this.waitUntilSettled();
    // List the current workers before the reload, so that they are not mistaken for the new worker. They may keep
    // responding on the runtime socket for a while.
    const previousWorkers = master === undefined ? [] : await this.listWorkers();
    if (master === undefined) {
      const failure = await this.#run(["-W", "-D", "-p", this.#pidFile, "-S", `${this.#masterSocket},mode,600`]);
      if (failure !== undefined) throw new Error(`failed to start HAProxy: ${failure}`);
    } else {
      sendSignal(master, "SIGUSR2");
    }
    return await waitUntil("load its configuration", async () => {
      const worker = await this.findWorker();
      if (worker === undefined && master !== undefined) return await this.startOrReload(); // HAProxy died during the reload.
      return worker !== undefined && !previousWorkers.includes(worker) && worker;
    });
  }

  /**
   * Returns the PID of the worker that accepts new connections, or undefined if HAProxy is not running. Kills HAProxy if it
   * hangs, because a reload needs the old worker to hand over its sockets. Throws if HAProxy is too busy to respond.
   */
  async findWorker(): Promise<number | undefined> {
    const worker = await this.#waitOrKill(
      "respond",
      async () => (await this.#queryWorker()) ?? ((await this.findMaster()) === undefined ? undefined : false),
    );
    const isFirst = worker !== undefined && this.#lastWorker === undefined;
    this.#lastWorker = worker ?? this.#lastWorker;
    if (isFirst) await this.#copyOomScore();
    return worker;
  }

  /** HAProxy inherits skeind's OOM score, but may have been started before an upgrade changed that score. */
  async #copyOomScore(): Promise<void> {
    try {
      const score = await readFile("/proc/self/oom_score_adj", "utf8");
      for (const pid of await this.#listProcesses()) {
        const file = `/proc/${pid}/oom_score_adj`;
        if ((await readFile(file, "utf8")) !== score) await writeFile(file, score);
      }
    } catch (error) {
      this.#options.log(`failed to protect HAProxy from the OOM killer: ${getErrorMessage(error)}`);
    }
  }

  /** Like `waitUntil`, but kills all processes of the proxy if they hang. `probe` must succeed once they are gone. */
  #waitOrKill<Result>(action: string, probe: () => Promise<Result | false>): Promise<Result> {
    return watchForHang(waitUntil(action, probe), {
      timeoutMs: this.#options.hangTimeoutMs,
      listPids: () => this.#listProcesses(),
      onHang: async (hungPids) => {
        this.#options.log("killing HAProxy, because it hangs");
        for (const pid of hungPids) sendSignal(pid, "SIGKILL");
        for (const pid of hungPids) await waitUntil("exit", async () => !(await this.#isRunning(pid)));
      },
    });
  }

  /** Returns the master and its workers. Includes the last worker that responded, which can outlive the master. */
  async #listProcesses(): Promise<readonly number[]> {
    const master = await this.findMaster();
    const children = await readFile(`/proc/${master}/task/${master}/children`, "utf8").catch(() => "");
    const pids: number[] = [];
    for (const pid of new Set([master, this.#lastWorker, ...(children.match(/\d+/g) ?? []).map(Number)]))
      if (pid !== undefined && (await this.#isRunning(pid))) pids.push(pid);
    return pids;
  }

  async #queryWorker(): Promise<number | undefined> {
    const info = await sendCommand(this.runtimeSocket, "show info").catch(() => "");
    this.#version = /^Version: (\d+\.\d+)/m.exec(info)?.[1] ?? this.#version;
    const pid = /^Pid: (\d+)$/m.exec(info)?.[1];
    return pid === undefined ? undefined : Number(pid);
  }

  sendToWorker(pid: number, command: string): Promise<string> {
    return sendCommand(this.#masterSocket, `@!${pid} ${command}`);
  }

  async stop(): Promise<void> {
    const master = await this.findMaster();
    if (master === undefined) return;
    const worker = await this.findWorker();
    await this.#waitOrKill("stop", async () => {
      // A master that has only just started or reloaded can exit before its worker, which still listens on the ports.
      if ((await this.findMaster()) === undefined) return worker === undefined || !(await this.#isRunning(worker));
      sendSignal(master, "SIGTERM"); // Resend the signal on every poll, because the master ignores signals during a reload.
      return false;
    });
  }

  /** Returns the current worker, and the old workers that still serve connections from before a reload. */
  async listWorkers(): Promise<readonly number[]> {
    const table = await sendCommand(this.#masterSocket, "show proc");
    return [...table.matchAll(/^(\d+) +worker /gm)].map(([, pid]) => Number(pid));
  }

  /** Runs HAProxy until it exits or becomes a daemon. Returns its error messages if it fails. */
  #run(flags: readonly string[]): Promise<string | undefined> {
    const { command, args } = getCommandLine(this.#options, flags);
    return new Promise((resolve) => {
      execFile(command, args, spawnOptions, (error, _stdout, stderr) => {
        // HAProxy continues a long [ALERT] message on indented lines, so join those lines first.
        const alerts = [...stderr.replace(/\s*\n[ \t]+/g, " ").matchAll(/^\[ALERT\][^:]*: (.*)$/gm)].map(
          ([, alert]) => alert,
        );
        resolve(error === null ? undefined : alerts.slice(0, 2).join(" ") || stderr.trim() || error.message);
      });
    });
  }
}

/**
 * Starts a single HAProxy process with a low CPU priority, and writes its error messages to `logFile`. The process keeps
 * running after `skeind` exits.
 */
export function startBackgroundHaproxy(options: HaproxyProcessOptions, logFile: string): ChildProcess {
  const { command, args } = getCommandLine(options, ["-db"]);
  const log = openSync(logFile, "w", 0o600);
  try {
    const stdio: StdioOptions = ["ignore", "ignore", log];
    const child = spawn("nice", [command, ...args], { ...spawnOptions, stdio, detached: true });
    child.unref();
    return child;
  } finally {
    closeSync(log);
  }
}

function getCommandLine(
  { binary, configFile, user }: HaproxyProcessOptions,
  flags: readonly string[],
): { readonly command: string; readonly args: readonly string[] } {
  const capability = "-all,+net_bind_service";
  const dropPrivilegesCommand = user && [
    "setpriv",
    `--reuid=${user.uid}`,
    `--regid=${user.gid}`,
    "--clear-groups",
    "--no-new-privs",
    `--inh-caps=${capability}`,
    `--ambient-caps=${capability}`,
    `--bounding-set=${capability}`,
  ];
  const [command = binary, ...args] = [...(dropPrivilegesCommand ?? []), binary, "-f", configFile, ...flags];
  return { command, args };
}

/**
 * Returns the arguments of a process, or an empty list once it has exited. Linux also reports an empty command line
 * during `execve`, which the master calls on every reload, and while an exiting process still has its sockets open.
 * This function waits for those transitions to finish.
 */
function readCommandLine(pid: number): Promise<readonly string[]> {
  const read = (file: string): Promise<string> => readFile(`/proc/${pid}/${file}`, "utf8").catch(() => "");
  return waitUntil("finish reloading or exiting", async () => {
    const commandLine = await read("cmdline");
    if (commandLine !== "") return commandLine.split("\0");
    const stat = await read("stat");
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    const [state, flags, threads] = [fields[0], Number(fields[6]), Number(fields[17])];
    const hasExited = stat === "" || (state === "Z" && threads <= 1);
    return hasExited || (flags & kernelThreadFlag) !== 0 ? [] : false;
  });
}

/** Sends a signal, unless the process has exited since it was found. */
export function sendSignal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if (!(error instanceof Error && "code" in error && error.code === "ESRCH")) throw error;
  }
}

async function waitUntil<Result>(action: string, probe: () => Promise<Result | false>): Promise<Result> {
  const deadline = performance.now() + stateChangeTimeoutMs;
  for (;;) {
    const result = await probe();
    if (result !== false) return result;
    if (performance.now() > deadline)
      throw new Error(`HAProxy did not ${action} within ${stateChangeTimeoutMs / 1_000} seconds`);
    await sleep(pollIntervalMs);
  }
}
