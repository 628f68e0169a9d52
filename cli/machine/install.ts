import { randomUUID } from "node:crypto";
import type { Machine } from "./facts.ts";
import type { Host } from "./host.ts";
import { describePackage, type Package, type PackageCatalog } from "./package.ts";
import { scripts } from "./scripts.ts";

type Log = (line: string) => void;

/**
 * Installs any software that the host lacks: Docker Engine, the Skein package and, if encryption is enabled, WireGuard.
 * Then starts the daemons. If no Skein package is available for the host's architecture, the installed version is kept.
 */
export async function installSkein(
  { host, facts }: Pick<Machine, "host" | "facts">,
  catalog: PackageCatalog,
  { encrypt }: { readonly encrypt: boolean },
  log: Log,
): Promise<void> {
  const found = catalog.get(facts.architecture);
  const extraPackages = encrypt ? ["wireguard-tools", ...(facts.hasWireguardModule ? [] : ["wireguard-go"])] : [];
  if (found !== undefined && found.build !== facts.build) {
    await uploadPackage(host, found, (line) => log(`${facts.hostname}: ${line}`));
    log(
      `${facts.hostname}: installing ${facts.engineVersion === "" ? "Docker Engine and " : ""}${describePackage(found)}`,
    );
  }
  await runJob(host, scripts.install, [found?.build ?? "-", ...extraPackages]);
  await host.run(scripts.startDaemons, [], { isRepeatable: true });
}

export async function uploadPackage(host: Host, { path, build, sha256 }: Package, log: Log): Promise<void> {
  if ((await host.run(scripts.hasPackage, [build, sha256], { isRepeatable: true })) !== "") return;
  log("uploading the package");
  await host.run(scripts.upload, [build, sha256], { stdin: { file: path }, isRepeatable: true });
}

/**
 * Runs a script as a transient systemd unit, so that a lost connection cannot interrupt dpkg. systemd expands "$" and
 * "%" in arguments, so `args` must not contain user input.
 */
export async function runJob(host: Host, script: string, args: readonly string[]): Promise<string> {
  return await host.run(scripts.runJob, [randomUUID(), ...args], { stdin: script, isRepeatable: true });
}
