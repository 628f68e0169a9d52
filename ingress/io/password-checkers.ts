import { hash } from "node:crypto";
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { getErrorMessage } from "../../base/error.ts";
import type { Rejection } from "../../model/http/node-status.ts";
import { getCheckerLinkFile, getPasswordDirectory, renderCheckerConfig } from "../password-check.ts";
import type { ProxyRoute } from "../proxy-state.ts";
import { watchForHang } from "./hang-watchdog.ts";
import { type HaproxyProcessOptions, sendSignal, startBackgroundHaproxy } from "./haproxy-process.ts";
import { sendCommand } from "./runtime-api.ts";

interface PasswordCheckerOptions extends Omit<HaproxyProcessOptions, "configFile"> {
  readonly configDirectory: string;
}

const pollIntervalMs = 20;
const probeIntervalMs = 10_000;
const probeRetryMs = 1_000;
/** The minimum time between two starts of a checker that exits before it has loaded its users. */
const restartDelayMs = 10_000;

/**
 * Runs a checker process for each distinct password file, as described in `password-check.ts`. A checker is named after
 * the digest of its users and of the installed HAProxy. Like the proxy, the checkers keep running while `skeind` restarts.
 */
export class PasswordCheckers {
  readonly #options: PasswordCheckerOptions;
  readonly #directory: string;
  /** The desired checker of each route, by route ID. */
  #checkersByRoute: ReadonlyMap<string, string> = new Map();
  /** The checkers that exited before they had loaded their users. */
  readonly #failures = new Map<string, { readonly reason: string; readonly retryAt: number }>();
  /** The running checkers that this process has started. Their command line is unreadable while they start. */
  readonly #childPids = new Set<number>();
  /** The checkers that are being probed, or were probed recently. */
  readonly #probedCheckers = new Set<string>();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: PasswordCheckerOptions) {
    this.#options = options;
    this.#directory = getPasswordDirectory(options.configDirectory);
  }

  /**
   * Starts the missing checkers, without waiting for them. A route keeps its previous checker until the new checker has
   * loaded its users. Returns the routes whose checker has failed to start. All checkers are replaced when `codeId`
   * changes: see `HaproxyUpdates.getCodeId`.
   */
  update(routes: readonly ProxyRoute[], codeId: string): readonly Rejection[] {
    const usersByChecker = new Map<string, readonly string[]>();
    this.#checkersByRoute = new Map(
      routes.flatMap(({ id, users }) => {
        if (users === undefined) return [];
        const checker = hash("sha256", [codeId, ...users].join("\n")).slice(0, 20);
        usersByChecker.set(checker, users);
        return [[id, checker] as const];
      }),
    );
    for (const checker of this.#failures.keys()) if (!usersByChecker.has(checker)) this.#failures.delete(checker);
    for (const [checker, users] of usersByChecker) {
      if (!this.#needsStart(checker)) continue;
      if (existsSync(this.#getFile(checker, "pid")) && !existsSync(this.#getSocket(checker)))
        this.#recordFailure(checker);
      else this.#start(checker, users);
    }
    this.#switchRoutes();
    return [...this.#checkersByRoute].flatMap(([id, checker]) => {
      const reason = this.#failures.get(checker)?.reason;
      return reason === undefined ? [] : [{ kind: "route", id, reason }];
    });
  }

  /** Returns false if `update` has to restart a checker, or has a different result to report. */
  isHealthy(): boolean {
    return [...new Set(this.#checkersByRoute.values())].every(
      (checker) => !this.#needsStart(checker) && !(this.#failures.has(checker) && existsSync(this.#getSocket(checker))),
    );
  }

  /** Probes the checkers in the background, and kills a checker that hangs. `isHealthy` then returns false. */
  probe(): void {
    for (const checker of this.#checkersByRoute.values()) {
      if (this.#probedCheckers.has(checker) || !existsSync(this.#getSocket(checker))) continue;
      this.#probedCheckers.add(checker);
      void this.#killIfHung(checker)
        .catch((error: unknown) => this.#options.log(`failed to probe a password checker: ${getErrorMessage(error)}`))
        .then(() => sleep(probeIntervalMs, undefined, { ref: false }))
        .then(() => this.#probedCheckers.delete(checker));
    }
  }

  async #killIfHung(checker: string): Promise<void> {
    const pid = this.#findProcess(checker);
    if (pid === undefined) return;
    const isRunning = (): boolean => this.#findProcess(checker) === pid;
    const awaitResponse = async (): Promise<void> => {
      // A request without credentials needs no hash. The connection fails while the checker's queue is full.
      const send = () => sendCommand(this.#getSocket(checker), "GET / HTTP/1.0\n").catch(() => undefined);
      while (isRunning() && (await send()) === undefined) await sleep(probeRetryMs, undefined, { ref: false });
    };
    await watchForHang(awaitResponse(), {
      timeoutMs: this.#options.hangTimeoutMs,
      listPids: async () => (isRunning() ? [pid] : []),
      onHang: () => {
        this.#options.log("killing a password checker, because it hangs");
        sendSignal(pid, "SIGKILL");
      },
    });
  }

  /** Returns the routes whose checker has neither loaded its users nor failed. */
  listLoadingRoutes(): readonly string[] {
    return [...this.#checkersByRoute]
      .filter(([, checker]) => !this.#failures.has(checker) && !existsSync(this.#getSocket(checker)))
      .map(([routeId]) => routeId);
  }

  #needsStart(checker: string): boolean {
    return this.#findProcess(checker) === undefined && performance.now() >= (this.#failures.get(checker)?.retryAt ?? 0);
  }

  #start(checker: string, users: readonly string[]): void {
    mkdirSync(this.#directory, { recursive: true });
    chmodSync(this.#directory, 0o750);
    if (this.#options.user !== undefined) chownSync(this.#directory, 0, this.#options.user.gid);
    rmSync(this.#getSocket(checker), { force: true });
    this.#write(`${checker}.cfg`, renderCheckerConfig(users, this.#getSocket(checker)));
    const configFile = this.#getFile(checker, "cfg");
    const child = startBackgroundHaproxy({ ...this.#options, configFile }, this.#getFile(checker, "log"));
    const { pid } = child;
    if (pid !== undefined) this.#childPids.add(pid);
    child.on("error", (error) => this.#options.log(`failed to start HAProxy: ${error.message}`));
    child.on("exit", () => this.#childPids.delete(pid ?? 0));
    this.#write(`${checker}.pid`, String(pid ?? ""));
  }

  #recordFailure(checker: string): void {
    const [, cause = "the process exited"] =
      /^\[ALERT\].*\] : (.*)$/m.exec(readIfPresent(this.#getFile(checker, "log"))) ?? [];
    const reason = `HAProxy failed to load the basic authentication secret: ${cause}`;
    this.#failures.set(checker, { reason, retryAt: performance.now() + restartDelayMs });
    rmSync(this.#getFile(checker, "pid"));
  }

  /** Points each route to its desired checker as soon as possible, and stops the checkers that are no longer used. */
  #switchRoutes(): void {
    clearTimeout(this.#timer);
    if (!existsSync(this.#directory)) return;
    const usedCheckers = new Set(this.#checkersByRoute.values());
    const usedFiles = new Set<string>();
    let isWaiting = false;
    for (const [routeId, checker] of this.#checkersByRoute) {
      const [link, socket] = [getCheckerLinkFile(routeId), this.#getSocket(checker)];
      usedFiles.add(link);
      const current = readIfPresent(`${this.#directory}/${link}`);
      // HAProxy creates the socket after it has loaded the users.
      const isLoaded = existsSync(socket);
      if (isLoaded) this.#failures.delete(checker);
      if (current === socket) continue;
      // Also switch to a checker that has failed, because the previous checker would accept revoked passwords.
      if (current === "" || isLoaded || this.#findProcess(checker) === undefined) this.#write(link, socket);
      else {
        usedCheckers.add(current.replace(/^.*\/|\.sock$/g, ""));
        isWaiting = true;
      }
    }
    for (const file of readdirSync(this.#directory)) {
      const [checker = ""] = file.split(".");
      if (usedFiles.has(file) || usedCheckers.has(checker)) continue;
      const pid = file.endsWith(".pid") ? this.#findProcess(checker) : undefined;
      if (pid !== undefined) sendSignal(pid, "SIGKILL");
      for (const path of [`${this.#directory}/${file}`, this.#getSocket(checker)]) rmSync(path, { force: true });
    }
    if (isWaiting) this.#timer = setTimeout(() => this.#trySwitchRoutes(), pollIntervalMs).unref();
  }

  #trySwitchRoutes(): void {
    try {
      this.#switchRoutes();
    } catch (error) {
      this.#options.log(`failed to change the users of a route; retrying: ${getErrorMessage(error)}`);
      this.#timer = setTimeout(() => this.#trySwitchRoutes(), restartDelayMs).unref();
    }
  }

  #findProcess(checker: string): number | undefined {
    const pid = Number.parseInt(readIfPresent(this.#getFile(checker, "pid")), 10);
    if (this.#childPids.has(pid)) return pid;
    // Verify the command line, because the PID may have been reused.
    const commandLine = readIfPresent(`/proc/${pid}/cmdline`).split("\0");
    return commandLine.includes(this.#getFile(checker, "cfg")) ? pid : undefined;
  }

  #getFile(checker: string, extension: "cfg" | "log" | "pid"): string {
    return `${this.#directory}/${checker}.${extension}`;
  }

  #getSocket(checker: string): string {
    return `${this.#options.runDirectory}/${checker}.sock`;
  }

  /** Replaces a file atomically. The directory's permissions restrict access to it. */
  #write(file: string, content: string): void {
    const path = `${this.#directory}/${file}`;
    writeFileSync(`${path}.new`, content);
    chmodSync(`${path}.new`, 0o644);
    renameSync(`${path}.new`, path);
  }
}

function readIfPresent(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
