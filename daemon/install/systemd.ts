import { spawnSync } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { SkeinError } from "../../model/shared/error.ts";
import { renderUnit, systemPath } from "./unit-file.ts";

const unitDirectory = "/etc/systemd/system";
const sysctlFile = "/etc/sysctl.d/30-skein.conf";

/**
 * Implements `skeind --install-systemd`: installs, enables and starts the systemd units for an npm installation or a
 * Git checkout. `root` is the directory that contains `bin/` and `deploy/`.
 */
export function installSystemdUnits(root: string, print: (line: string) => void): void {
  const program = `${root}/bin/skeind`;
  const isNodeBundled = /\/node_modules\/node-linux-\w+\/bin\/node$/.test(process.execPath);
  const installation = isNodeBundled ? { program } : { program, nodeDirectory: dirname(process.execPath) };
  checkHost();
  const units = readdirSync(`${root}/deploy/systemd`).map((name) => ({
    path: `${unitDirectory}/${name}`,
    text: renderUnit(readFileSync(`${root}/deploy/systemd/${name}`, "utf8"), installation),
  }));
  const link = units.find(({ path }) => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink());
  if (link !== undefined) fail(`${link.path} is masked or is a symbolic link: remove it first`);

  // An existing sysctl file is not overwritten, because it may contain the administrator's own values.
  const sysctl = { path: sysctlFile, text: readFileSync(`${root}/deploy/package/debian/sysctl.conf`, "utf8") };
  for (const { path, text } of existsSync(sysctlFile) ? units : [...units, sysctl]) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { mode: 0o644 });
    print(`Wrote ${path}`);
  }
  if ([program, process.execPath].some((path) => statSync(path).uid !== 0)) {
    print(`Warning: skeind runs as root, but another user owns ${program} or ${process.execPath}.`);
  }
  run(`${root}/bin/create-proxy-user`);
  if (spawnSync("haproxy", ["-v"], { env: { PATH: systemPath } }).status !== 0) {
    print("HAProxy is not installed. To use HTTP routes, install the package haproxy (2.6 or later).");
  }
  run("systemctl", "enable", "--quiet", "skeind.service", "skeind-stopped.socket");
  if (!existsSync("/run/systemd/system")) {
    print("systemd is not running. skeind will start at the next boot.");
    return;
  }
  run(`${root}/bin/apply-sysctl`);
  run("systemctl", "start", "skeind.socket");
  run("systemctl", "restart", "skeind.service");
  print("Enabled and started skeind.service.");
}

function checkHost(): void {
  if (process.getuid?.() !== 0) fail("permission denied: run this command as root");
  if (spawnSync("systemctl", ["--version"]).status !== 0) {
    fail("systemd was not found on this host: configure your init system to start skeind before Docker Engine");
  }
  if (existsSync("/usr/lib/systemd/system/skeind.service")) {
    fail("the Debian or RPM package has already installed the units: run 'systemctl enable --now skeind'");
  }
  if (spawnSync("getent", ["group", "docker"]).status !== 0) {
    fail('the group "docker", which owns the API socket, does not exist: install Docker Engine first');
  }
}

function run(program: string, ...args: readonly string[]): void {
  const { status, stderr, error } = spawnSync(program, args, { encoding: "utf8" });
  if (status !== 0) fail(`${[program, ...args].join(" ")}: ${error?.message ?? stderr.trim()}`);
}

function fail(cause: string): never {
  throw new SkeinError("BAD_REQUEST", { reason: `failed to install the systemd units: ${cause}` });
}
