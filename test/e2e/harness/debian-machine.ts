import { spawn } from "node:child_process";
import { mkdirSync, realpathSync, rmSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { removeCgroups } from "../../../deploy/lab/cgroups.ts";
import { getLabPaths, repositoryRoot } from "../../../deploy/lab/plan.ts";
import {
  findInitProcesses,
  labMarkerVariable,
  type ProcessInfo,
  readProcesses,
} from "../../../deploy/lab/processes.ts";
import { removeNetns } from "../../../deploy/lab/underlay.ts";
import { attempt, CommandError, type Output, run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";

const bootMs = 60_000;
const script = fileURLToPath(new URL("debian-machine.sh", import.meta.url));

/** Returns the variable that selects the engine of debian-machine.sh. The script does not run in this directory. */
export function getEngineVariable(): Readonly<Record<string, string>> {
  const directory = process.env["SKEIN_LAB_ENGINE"];
  return directory === undefined ? {} : { SKEIN_LAB_ENGINE: realpathSync(directory) };
}

/**
 * A simulated host with systemd as PID 1. Its file system is built from the real host's files (see debian-machine.sh).
 * Removing the lab also removes any simulated host that a test has left running.
 */
export class DebianMachine {
  readonly #lab: string;
  readonly #mark: string;
  readonly #netns: string;

  constructor(lab: string) {
    this.#lab = lab;
    this.#mark = `${lab}/debian`;
    this.#netns = `${getLabPaths(lab).netnsPrefix}debian`;
  }

  /** Boots the host. `imageCommand` runs before the boot, as when building a machine image. */
  async start(imageCommand: string): Promise<void> {
    await this.stop();
    mkdirSync(this.#directory, { recursive: true });
    await run(["ip", "netns", "add", this.#netns]);
    const links = [
      "link set lo up",
      "link add eth0 type veth peer name cable",
      "link set cable up",
      "link set eth0 up",
    ];
    const addresses = ["address add 10.98.0.11/24 dev eth0", "route add default via 10.98.0.1"];
    await run(["ip", "-n", this.#netns, "-batch", "-"], { input: `${[...links, ...addresses].join("\n")}\n` });
    const output = await this.#switchOn({ MACHINE_ROOT: this.#directory, IMAGE_COMMAND: imageCommand });
    if (!output.endsWith("ready\n")) throw new Error(`the Debian host failed to boot: ${output}`);
    const isUp = async (): Promise<boolean> => {
      if (this.#init()?.argv[0] !== "/lib/systemd/systemd") return false; // The host's PID 1 has not started systemd yet.
      return /^(running|degraded)/.test((await this.try("systemctl is-system-running")).stdout);
    };
    await until({ what: "the machine to be up", timeoutMs: bootMs, everyMs: 200 }, isUp);
  }

  /** Powers the host off abruptly, and removes all its resources. */
  async stop(): Promise<void> {
    const before = this.#init();
    if (before !== undefined) process.kill(before.pid, "SIGKILL");
    await until({ what: "the machine to be off", timeoutMs: 20_000 }, async () => this.#init() === undefined);
    await removeNetns(this.#netns);
    await removeCgroups(this.#controlGroup);
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** Runs a shell command as root. Returns its trimmed standard output, and throws if it fails. */
  async sh(line: string): Promise<string> {
    const output = await this.try(line);
    if (output.code !== 0) throw new CommandError([line], output);
    return output.stdout.trim();
  }

  /**
   * Like `sh`, but does not throw on failure. The timeout is two minutes, because no interactive command should take
   * longer.
   */
  async try(line: string): Promise<Output> {
    const init = this.#init();
    if (init === undefined) throw new Error("the machine is off");
    const namespaces = ["--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup"];
    const environment = ["HOME=/root", "LC_ALL=C.UTF-8", "DEBIAN_FRONTEND=noninteractive", `PATH=${path}`];
    const inside = ["nsenter", "--target", `${init.pid}`, ...namespaces, "--", "env", "-i", ...environment];
    return await attempt([...inside, "timeout", "120", "sh", "-c", line]);
  }

  get #directory(): string {
    return `${getLabPaths(this.#lab).runDirectory}/debian`;
  }

  get #controlGroup(): string {
    return `${getLabPaths(this.#lab).cgroup}/debian`;
  }

  #init(): ProcessInfo | undefined {
    return findInitProcesses(readProcesses(), this.#lab).find(({ mark }) => mark === this.#mark);
  }

  /** Resolves with the output that PID 1 prints before it starts systemd. */
  async #switchOn(settings: Readonly<Record<string, string>>): Promise<string> {
    const names = { [labMarkerVariable]: this.#mark, MACHINE_MARK: this.#mark, CONTROL_GROUP: this.#controlGroup };
    const env = { PATH: path, REPOSITORY: repositoryRoot, ...getEngineVariable(), ...names };
    const args = [`--net=/run/netns/${this.#netns}`, "setsid", "sh", script];
    const child = spawn("nsenter", args, {
      cwd: "/",
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...env, ...settings },
    });
    let output = "";
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    for (const stream of [child.stderr, child.stdout]) {
      stream.setEncoding("utf8").on("data", (text: string) => {
        output += text;
        if (output.endsWith("ready\n")) resolve();
      });
    }
    child.on("error", reject);
    child.on("exit", resolve);
    await promise;
    child.unref();
    return output;
  }
}

const path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
