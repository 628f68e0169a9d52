import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { Lab } from "../../../deploy/lab/lab.ts";
import { formatHostsFile, getLabPaths, type HostPlan, planHosts, repositoryRoot } from "../../../deploy/lab/plan.ts";
import {
  findInitProcesses,
  labMarkerVariable,
  type ProcessInfo,
  readProcesses,
} from "../../../deploy/lab/processes.ts";
import { connectToUnderlay, disconnectFromUnderlay, ensureUnderlay } from "../../../deploy/lab/underlay.ts";
import { dockerCliDirectory } from "../../../deploy/setup/docker-cli.ts";
import { installPackages } from "../../../deploy/setup/packages.ts";
import { attempt, CommandError, type Output, run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";
import { getEngineVariable } from "../harness/debian-machine.ts";

/** The sudo password of the user `alice`. It contains shell syntax, which must never be interpreted. */
export const sudoPassword = `pa$$ 'w"o\\rd; $(id)`;

const bootScript = fileURLToPath(new URL("../harness/debian-machine.sh", import.meta.url));
const path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/**
 * A lab of servers, plus a client that can log in to them. The servers have systemd, sshd, sudo and Docker Engine, but
 * not Skein. They use the same names and addresses as other lab hosts: m1 is 10.99.0.11, and w1 is 10.99.0.101. Each
 * server has the users `root`, `alice` (sudo with a password) and `bob` (sudo without a password). The repository is
 * mounted at /mnt.
 */
export class SshLab {
  readonly hosts: readonly string[];
  /** The client's home and working directory. */
  readonly home: string;
  readonly #lab: string;
  readonly #plans: readonly HostPlan[];

  constructor(lab: string, size: { readonly managers: number; readonly workers: number }) {
    this.#lab = lab;
    this.#plans = planHosts(lab, size);
    this.hosts = this.#plans.filter(({ role }) => role !== "client").map(({ name }) => name);
    this.home = `${getLabPaths(lab).runDirectory}/client`;
  }

  /** Boots the hosts. `imageCommand` returns a shell command that runs on a host before its first boot. */
  async start(imageCommand: (host: string) => string = () => ":"): Promise<void> {
    await this.stop();
    if ((await attempt(["dpkg", "--status", "systemd", "openssh-server", "sudo"])).code !== 0)
      await installPackages(["systemd", "openssh-server", "sudo"]);
    await ensureUnderlay(this.#lab);
    await connectToUnderlay(this.plan("client"));
    mkdirSync(`${this.home}/bin`, { recursive: true });
    await run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", `${this.home}/key`]);
    writeFileSync(`${this.home}/known_hosts`, "");
    await Promise.all(this.hosts.map((host) => this.install(host, imageCommand(host))));
    const aliases = this.hosts.map((host) => `Host ${host}\nHostName ${this.plan(host).address}\n`).join("");
    const settings = `IdentityFile ${this.home}/key\nUserKnownHostsFile ${this.home}/known_hosts\nIdentityAgent none\n`;
    writeFileSync(`${this.home}/ssh_config`, settings + aliases);
    // ssh ignores $HOME, so install a wrapper script that passes the config file explicitly.
    writeFileSync(`${this.home}/bin/ssh`, `#!/bin/sh\nexec /usr/bin/ssh -F ${this.home}/ssh_config "$@"\n`, {
      mode: 0o755,
    });
  }

  /** Boots a host with a new disk, and makes the client trust its new SSH key. */
  async install(host: string, imageCommand = ":"): Promise<void> {
    const { runDirectory, address } = this.plan(host);
    mkdirSync(runDirectory, { recursive: true });
    await run(["mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", runDirectory]);
    await this.powerOn(host, `${this.#formatImageCommand()}\n${imageCommand}`);
    const entry = `${host},${address} ${await this.sh(host, "cat /etc/ssh/ssh_host_ed25519_key.pub")}`;
    const file = `${this.home}/known_hosts`;
    const others = readFileSync(file, "utf8")
      .split("\n")
      .filter((line) => line !== "" && !line.startsWith(`${host},`));
    writeFileSync(file, `${[...others, entry].join("\n")}\n`);
  }

  /** Powers a host off, and deletes its disk. */
  async destroy(host: string): Promise<void> {
    await this.powerOff(host);
    await attempt(["umount", "--lazy", this.plan(host).runDirectory]);
  }

  /** Powers all hosts off, and removes the lab. */
  async stop(): Promise<void> {
    for (const host of this.hosts) await this.destroy(host);
    // Kill the client's processes, because a shared SSH connection outlives the command that opened it.
    for (const { pid, mark } of readProcesses()) if (mark === `${this.#lab}/client`) await attempt(["kill", `${pid}`]);
    await new Lab(this.#lab).down();
  }

  /** Loads demo images into the hosts' engines. `names` selects the images. */
  async loadImages(names = /./, hosts = this.hosts): Promise<void> {
    const images = (await buildDemoImages(() => undefined)).filter(({ name }) => names.test(name));
    const load = images.map((image) => `docker load --quiet --input /mnt/${relative(repositoryRoot, image.path)}`);
    await Promise.all(hosts.map((host) => this.sh(host, load.join(" && "))));
  }

  plan(host: string): HostPlan {
    const found = this.#plans.find(({ name }) => name === host);
    if (found === undefined) throw new Error(`the lab has no host ${host}`);
    return found;
  }

  /** Runs a shell command as root on a host, or on "client". Returns its trimmed output, and throws if it fails. */
  async sh(host: string, line: string, input = ""): Promise<string> {
    const output = await this.try(host, line, input);
    if (output.code !== 0) throw new CommandError([line], output);
    return output.stdout.trim();
  }

  /** Like `sh`, but does not throw on failure. On "client", `skein` is the CLI of this work tree. */
  async try(host: string, line: string, input = ""): Promise<Output> {
    return await attempt([...this.#enter(host), "sh", "-c", line], { input });
  }

  /** Starts a shell command on the client, in a process group of its own. */
  spawn(line: string): ChildProcessWithoutNullStreams {
    const [program = "", ...args] = this.#enter("client");
    return spawn(program, [...args, "sh", "-c", line], { detached: true });
  }

  async powerOff(host: string): Promise<void> {
    const pid = this.#findInit(host)?.pid;
    await disconnectFromUnderlay(this.plan(host));
    if (pid !== undefined) process.kill(pid, "SIGKILL");
    await until({ what: `${host} to be off`, timeoutMs: 30_000 }, async () => this.#findInit(host) === undefined);
  }

  async powerOn(host: string, imageCommand = ":"): Promise<void> {
    const { netns, runDirectory } = this.plan(host);
    await connectToUnderlay(this.plan(host));
    const mark = `${this.#lab}/${host}`;
    const env = {
      PATH: path,
      REPOSITORY: repositoryRoot,
      [labMarkerVariable]: mark,
      ...getEngineVariable(),
      MACHINE_MARK: mark,
      MACHINE_NAME: host,
      MACHINE_ROOT: runDirectory,
      CONTROL_GROUP: `${getLabPaths(this.#lab).cgroup}/${host}`,
      IMAGE_COMMAND: `set -e\n${imageCommand}`,
    };
    const child = spawn("nsenter", [`--net=/run/netns/${netns}`, "setsid", "sh", bootScript], { cwd: "/", env });
    let output = "";
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (chunk: Buffer) => {
        output += chunk.toString();
      });
    }
    // In a PID namespace, a reboot terminates PID 1 with SIGHUP.
    child.on("exit", (_code, signal) => {
      if (signal === "SIGHUP") this.powerOn(host).catch(console.error);
    });
    await until({ what: `${host} to boot`, timeoutMs: 120_000, everyMs: 500 }, async () => {
      if (child.exitCode !== null) throw new Error(`${host} failed to boot: ${output}`);
      // PID 1 has no readable marker during an exec, so wait until its last exec has finished.
      if (this.#findInit(host)?.argv[0] !== "/lib/systemd/systemd") return false;
      return /^(running|degraded)/.test((await this.try(host, "systemctl is-system-running --wait")).stdout);
    });
  }

  #formatImageCommand(): string {
    const key = readFileSync(`${this.home}/key.pub`, "utf8").trim();
    return `echo '${formatHostsFile(this.#plans)}' >/etc/hosts
rm -rf /etc/ssh/ssh_host_* /etc/ssh/sshd_not_to_be_run /etc/systemd/system/ssh.s* /root/.ssh /root/.docker
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
echo '${key}' >/etc/ssh/lab_keys
printf '%s\\n' 'HostKey /etc/ssh/ssh_host_ed25519_key' 'AuthorizedKeysFile /etc/ssh/lab_keys' 'UsePAM yes' \\
  'PasswordAuthentication no' 'KbdInteractiveAuthentication no' >/etc/ssh/sshd_config
sed -i '/pam_systemd\\|pam_motd\\|pam_loginuid/d' /etc/pam.d/sshd /etc/pam.d/common-session
SYSTEMCTL_SKIP_SYSV=1 systemctl --quiet enable ssh.service
# Indexing the man pages of this computer would take longer than the installation itself.
rm -f /var/lib/man-db/auto-update /etc/apt/apt.conf.d/docker-clean
# The lab has no package mirror to download recommended packages from.
echo 'APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/99lab
useradd --create-home --groups sudo alice
useradd --create-home bob
echo ${btoa(`alice:${sudoPassword}`)} | base64 --decode | chpasswd
echo 'bob ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/bob`;
  }

  #enter(host: string): readonly string[] {
    if (host === "client") {
      const environment = [
        `HOME=${this.home}`,
        `PATH=${this.home}/bin:${repositoryRoot}/bin:${dirname(process.execPath)}:${dockerCliDirectory}:${path}`,
        `${labMarkerVariable}=${this.#lab}/client`,
      ];
      return ["nsenter", `--net=/run/netns/${this.plan(host).netns}`, "env", "-i", "-C", this.home, ...environment];
    }
    const pid = this.#findInit(host)?.pid;
    if (pid === undefined) throw new Error(`${host} is off`);
    const namespaces = ["--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup"];
    const environment = ["HOME=/root", "LC_ALL=C.UTF-8", "DEBIAN_FRONTEND=noninteractive", `PATH=${path}`];
    return ["nsenter", "--target", `${pid}`, ...namespaces, "--", "env", "-i", ...environment];
  }

  #findInit(host: string): ProcessInfo | undefined {
    return findInitProcesses(readProcesses(), this.#lab).find(({ mark }) => mark === `${this.#lab}/${host}`);
  }
}
