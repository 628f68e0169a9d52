import { type ChildProcess, spawn } from "node:child_process";
import { CommandError, type Output } from "../tools/command.ts";
import { until } from "../tools/until.ts";
import type { DiskImage } from "./disk-image.ts";
import type { VmNetwork } from "./network.ts";

/** Emulation on a busy host can be 100 times slower than real hardware. */
export const emulationTimeoutMs = 900_000;

/**
 * Use older CPU models, because QEMU emulates them faster. Its "max" model is slowed down by AVX, five-level paging and
 * pointer authentication.
 */
const machines = {
  amd64: { qemu: ["qemu-system-x86_64", "-cpu", "Westmere"], console: "ttyS0" },
  arm64: { qemu: ["qemu-system-aarch64", "-machine", "virt", "-cpu", "cortex-a72"], console: "ttyAMA0" },
} as const;

/** A virtual machine that boots a Debian server from a disk image, with systemd as process 1. */
export class Server {
  readonly hostname: string;
  readonly address: string;
  readonly #number: number;
  readonly #network: VmNetwork;
  #qemu: ChildProcess | undefined;
  #exited: Promise<unknown> = Promise.resolve();
  #console = "";
  #bootId = "";

  /** `number` is the last byte of the server's IP address (see disk-image.sh). */
  constructor(network: VmNetwork, hostname: string, number: 11 | 12) {
    this.hostname = hostname;
    this.address = `192.0.2.${number}`;
    this.#number = number;
    this.#network = network;
  }

  /** Resolves when systemd has finished the boot. */
  async start(image: DiskImage): Promise<void> {
    await this.#network.addTap(this.hostname);
    // The kernel kills QEMU if this process dies without calling `stop`.
    const command = ["--pdeathsig", "KILL", ...this.#network.wrap(this.#buildQemuCommand(image))];
    const qemu = spawn("setpriv", command, { stdio: ["ignore", "pipe", "pipe"] });
    const record = (text: string): void => {
      this.#console += text.replaceAll("\r", "");
      if (process.env["LOGS"] === "1") process.stderr.write(text);
    };
    for (const stream of [qemu.stdout, qemu.stderr]) stream.setEncoding("utf8").on("data", record);
    qemu.on("error", (error) => record(error.message));
    this.#qemu = qemu;
    this.#exited = new Promise((resolve) => qemu.once("close", resolve)).then(() => {
      this.#qemu = undefined;
    });
    await this.#waitForBoot();
  }

  async reboot(): Promise<void> {
    // Ignore a failure, because the reboot may stop the shell before the shell responds.
    await this.attempt("systemctl --no-block --job-mode=replace-irreversibly start reboot.target", 60_000);
    await this.#waitForBoot();
  }

  async stop(): Promise<void> {
    this.#qemu?.kill("SIGKILL");
    await this.#exited;
  }

  /** Runs a shell script as root in the guest, and returns its output. Throws CommandError if the script fails. */
  async sh(script: string): Promise<string> {
    const output = await this.attempt(script);
    if (output.code !== 0) throw new CommandError([`${this.hostname}:`, script], output);
    return output.stdout.trim();
  }

  /**
   * Like `sh`, but returns the exit code instead of throwing. The code is 255 if the guest is unreachable. `stdout`
   * includes the script's stderr.
   */
  async attempt(script: string, timeoutMs = emulationTimeoutMs): Promise<Output> {
    const input = `(set -e\n${script}\n) </dev/null 2>&1; echo "exit=$?"; exit\n`;
    // Keepalives detect a guest that has crashed or rebooted.
    const shell = `tcp:${this.address}:23,connect-timeout=5,keepalive,keepidle=10,keepintvl=10`;
    const client = ["socat", "-t", `${timeoutMs / 1_000}`, "-", shell];
    const { stdout, stderr } = await this.#network.attempt(client, { input });
    const [, output = stdout, code = "255"] = /^(.*)exit=(\d+)\n$/s.exec(stdout) ?? [];
    return { code: Number(code), stdout: output, stderr };
  }

  /** Runs the host's `docker` CLI against this server's Skein socket, which is much faster than a CLI in the guest. */
  async docker(...args: readonly string[]): Promise<string> {
    const command = ["docker", "--host", `tcp://${this.address}:2375`, ...args];
    const output = await this.#network.attempt(command, { env: { HTTP_PROXY: "", http_proxy: "" } });
    if (output.code !== 0) throw new CommandError(command, output);
    return output.stdout.trim();
  }

  /** Returns the last part of the serial console output and of the logs, for the report of a failed test. */
  async diagnostics(): Promise<string> {
    const script = `systemctl --failed; journalctl -b -u docker -n 10; journalctl -b -u skeind -n 60; docker ps --all
      docker --host unix:///run/skein/skein.sock node ps --no-trunc`;
    const { stdout } = await this.attempt(script, 60_000);
    return `--- ${this.hostname}\n${this.#console.slice(-3_000)}\n${stdout}`;
  }

  async #waitForBoot(): Promise<void> {
    const description = `${this.hostname} to boot`;
    this.#bootId = await until({ what: description, timeoutMs: emulationTimeoutMs, everyMs: 2_000 }, async () => {
      if (this.#qemu === undefined) throw new Error(`QEMU of ${this.hostname} exited:\n${this.#console.slice(-3_000)}`);
      const { code, stdout } = await this.attempt("cat /proc/sys/kernel/random/boot_id", 20_000);
      return code === 0 && stdout !== this.#bootId && stdout;
    });
    // Ignore failed systemd units here. Each test decides whether a failed unit matters.
    await this.attempt("systemctl is-system-running --wait");
  }

  #buildQemuCommand({ architecture, kernel, initramfs, disk }: DiskImage): string[] {
    const machine = machines[architecture];
    const commandLine = [
      `console=${machine.console} quiet systemd.hostname=${this.hostname}`,
      // Disable address randomization, because QEMU would otherwise have to translate a program's code again every time
      // the program starts.
      "nokaslr norandmaps",
      "mitigations=off no_timer_check cryptomgr.notests",
    ];
    return [
      machine.qemu,
      ["-nodefaults", "-no-user-config", "-display", "none", "-serial", "stdio", "-m", "1536"],
      // With -icount, the guest's clock advances with the number of executed instructions instead of real time. Guest
      // timeouts therefore do not fire early on a slow or busy host.
      ["-accel", "tcg,thread=single,tb-size=1536", "-icount", "shift=0"],
      ["-kernel", kernel, "-initrd", initramfs, "-append", commandLine.join(" ")],
      ["-drive", `file=${disk.replaceAll(",", ",,")},format=raw,if=none,id=disk,snapshot=on`],
      ["-device", "virtio-blk-pci,drive=disk", "-device", "virtio-rng-pci"],
      ["-netdev", `tap,id=lan,ifname=${this.hostname},script=no,downscript=no`],
      ["-device", `virtio-net-pci,netdev=lan,romfile=,mac=52:54:00:00:00:${this.#number}`],
    ].flat();
  }
}
