import { spawn } from "node:child_process";
import { copyFile, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename } from "node:path";
import { run } from "../tools/command.ts";
import { fetchDebianKernel, type Kernel, listModuleFiles } from "./kernel.ts";

/*
 * Virtual machines that run Debian's kernel. They are for tests that are impossible with namespaces, such as a power
 * cut. QEMU emulates the CPU in software, because /dev/kvm is often missing or unusable in CI. Requires an x86-64 host
 * with the Debian packages qemu-system-x86, busybox-static, kmod, cpio and e2fsprogs.
 */

export interface VmOptions {
  /** A shell script that runs as root and as process 1. The machine stops when the script exits. */
  readonly script: string;
  /**
   * Host directories to mount in the guest at the same paths, in addition to /usr and /etc. The guest's writes to these
   * directories are kept only in its memory.
   */
  readonly directories?: readonly string[];
  /** Disk images, which appear as /dev/vda, /dev/vdb and so on. */
  readonly disks?: readonly string[];
  /**
   * TCP ports on the host's loopback address that are forwarded to the guest. The guest cannot open outbound
   * connections.
   */
  readonly ports?: readonly { readonly host: number; readonly guest: number }[];
  readonly memoryMebibytes?: number;
  /** Defaults to the kernel of the host's Debian release. */
  readonly kernel?: Kernel;
}

export interface Vm {
  /**
   * The serial console output so far, which contains the kernel's warnings and the script's output. With LOGS=1, it is
   * also printed.
   */
  readonly output: string;
  readonly isRunning: boolean;
  /** Kills QEMU with SIGKILL. The guest's page cache is lost; the disks keep what the guest has written to them. */
  cutPower(): Promise<void>;
}

/** The guest's address on its only network interface. */
export const guestAddress = "10.0.2.15";

/** Creates a disk image with an empty ext4 file system. */
export async function createDisk(path: string, mebibytes: number): Promise<void> {
  await run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", path, `${mebibytes}M`]);
}

/**
 * Starts a virtual machine. This resolves before the guest has booted, which takes another 10 to 20 seconds of CPU
 * time.
 */
export async function startVm(options: VmOptions): Promise<Vm> {
  const kernel = options.kernel ?? (await fetchDebianKernel());
  const directories = ["/usr", "/etc", ...(options.directories ?? [])];
  const shares = [
    ...directories.map((path) => ({ host: path, guest: path })),
    { host: `${kernel.root}/lib/modules`, guest: "/usr/lib/modules" },
  ].map((share, index) => ({ ...share, tag: `share${index}` }));
  const workDirectory = await mkdtemp(`${tmpdir()}/skein-vm-`);
  const initramfs = await buildInitramfs(workDirectory, { kernel, shares, script: options.script });
  const qemu = spawn("qemu-system-x86_64", buildQemuArguments(options, { kernel, shares, initramfs }), {
    stdio: ["ignore", "pipe", "pipe"],
  });
  const kill = (): void => void qemu.kill("SIGKILL");
  process.once("exit", kill);
  const vm = {
    output: "",
    isRunning: true,
    cutPower: (): Promise<void> => {
      kill();
      return exited;
    },
  };
  const record = (text: string): void => {
    vm.output += text.replaceAll("\r", "");
    if (process.env["LOGS"] === "1") process.stderr.write(text);
  };
  for (const stream of [qemu.stdout, qemu.stderr]) stream.setEncoding("utf8").on("data", record);
  qemu.on("error", (error) => record(error.message));
  const exited = new Promise((resolve) => qemu.once("close", resolve)).then(() => {
    vm.isRunning = false;
    process.off("exit", kill);
    return rm(workDirectory, { recursive: true, force: true });
  });
  return vm;
}

interface BootFiles {
  readonly kernel: Kernel;
  readonly shares: readonly { readonly host: string; readonly guest: string; readonly tag: string }[];
}

/** The kernel modules that init.sh needs. The guest loads all other modules on demand. */
const bootModules = ["virtio_pci", "virtio_blk", "virtio_net", "9pnet_virtio", "9p", "overlay"];

async function buildInitramfs(
  workDirectory: string,
  { kernel, shares, script }: BootFiles & { script: string },
): Promise<string> {
  const root = `${workDirectory}/root`;
  for (const name of ["bin", "dev", "modules"]) await mkdir(`${root}/${name}`, { recursive: true });
  for (const [index, file] of (await listModuleFiles(kernel, bootModules)).entries()) {
    await copyFile(file, `${root}/modules/${String(index).padStart(2, "0")}-${basename(file)}`);
  }
  await copyFile(new URL("init.sh", import.meta.url), `${root}/init`);
  await writeFile(`${root}/shares`, shares.map(({ tag, guest }) => `${tag} ${guest}\n`).join(""));
  await writeFile(`${root}/command`, script);
  const packCommand =
    'cp "$(command -v busybox)" bin/ && chmod +x init && find . | cpio --quiet -o -H newc >../initramfs';
  await run(["sh", "-c", packCommand], { directory: root });
  return `${workDirectory}/initramfs`;
}

function buildQemuArguments(
  options: VmOptions,
  { kernel, shares, initramfs }: BootFiles & { initramfs: string },
): string[] {
  const { disks = [], ports = [], memoryMebibytes = 1_024 } = options;
  const escapeCommas = (path: string): string => path.replaceAll(",", ",,");
  const portForwards = ports.map(({ host, guest }) => `,hostfwd=tcp:127.0.0.1:${host}-${guestAddress}:${guest}`);
  const readOnlyShareOptions = "security_model=none,readonly=on,multidevs=remap";
  return [
    ["-nodefaults", "-no-user-config", "-no-reboot", "-display", "none", "-serial", "stdio"],
    // With -icount, the guest's clock advances with the number of executed instructions instead of real time. Guest
    // timeouts therefore do not fire early on a slow or busy host.
    ["-accel", "tcg,thread=single,tb-size=512", "-icount", "shift=1", "-cpu", "max", "-m", String(memoryMebibytes)],
    ["-kernel", `${kernel.root}/boot/vmlinuz-${kernel.version}`, "-initrd", initramfs],
    ["-append", "console=ttyS0 panic=-1 quiet mitigations=off nokaslr no_timer_check cryptomgr.notests"],
    ["-nic", `user,model=virtio-net-pci,restrict=on,ipv6=off${portForwards.join("")}`],
    // Skip flushes to the host's disk. They are not needed, because the host's page cache survives when QEMU is killed.
    ...disks.map((path) => ["-drive", `file=${escapeCommas(path)},format=raw,if=virtio,cache=unsafe`]),
    ...shares.map(({ host, tag }) => [
      "-virtfs",
      `local,path=${escapeCommas(host)},mount_tag=${tag},${readOnlyShareOptions}`,
    ]),
  ].flat();
}
