import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";

const sysctlDirectory = "/proc/sys/net/ipv6/conf";

/**
 * Returns false if the kernel was built or booted without IPv6. The per-interface `disable_ipv6` setting is irrelevant
 * here.
 */
export function kernelHasIpv6(): boolean {
  return existsSync(sysctlDirectory);
}

/**
 * Controls IPv6 forwarding on the host. The sysctl `all/forwarding` alone decides whether packets are forwarded.
 * However, writing that sysctl also turns on the `forwarding` setting of every interface. Each interface then ignores
 * router advertisements, and drops the routes that it has learned from them. This class therefore restores the
 * per-interface settings after the write.
 */
export class Ipv6Forwarding {
  readonly #marker: string;

  /** `marker` is the path of a marker file. The file records across restarts that Skein enabled forwarding. */
  constructor(marker: string) {
    this.#marker = marker;
  }

  /**
   * Whether forwarding is on only because Skein enabled it. The result becomes false if another process later enables
   * forwarding too. Skein can detect this, because that process's write to `all/forwarding` also changes
   * `default/forwarding`.
   */
  get isEnabledOnlyBySkein(): boolean {
    return read("all/forwarding") === "0" || (existsSync(this.#marker) && read("default/forwarding") === "0");
  }

  enable(): void {
    if (read("all/forwarding") !== "0") return;
    writeFileSync(this.#marker, "");
    const nonForwardingInterfaces = readdirSync(sysctlDirectory).filter(
      (name) => name === "default" || (name !== "all" && read(`${name}/forwarding`) === "0"),
    );
    const interfacesAcceptingRa = nonForwardingInterfaces.filter((name) => read(`${name}/accept_ra`) === "1");
    // With accept_ra=2, an interface keeps the routes from router advertisements when forwarding is enabled.
    for (const name of interfacesAcceptingRa) write(`${name}/accept_ra`, "2");
    write("all/forwarding", "1");
    for (const name of nonForwardingInterfaces) write(`${name}/forwarding`, "0");
    for (const name of interfacesAcceptingRa) write(`${name}/accept_ra`, "1");
  }

  /** Disables forwarding, unless another process has also enabled it. */
  release(): void {
    if (this.isEnabledOnlyBySkein && read("all/forwarding") !== "0") write("all/forwarding", "0");
    rmSync(this.#marker, { force: true });
  }
}

function read(setting: string): string | undefined {
  return ignoreMissing(() => readFileSync(`${sysctlDirectory}/${setting}`, "utf8").trim());
}

function write(setting: string, value: string): void {
  ignoreMissing(() => writeFileSync(`${sysctlDirectory}/${setting}`, value));
}

/** Ignores ENOENT, because container interfaces can disappear at any time. */
function ignoreMissing<Value>(access: () => Value): Value | undefined {
  try {
    return access();
  } catch (error) {
    // The cast is safe because node:fs throws an ErrnoException.
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
