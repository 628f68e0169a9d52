import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";

const folder = "/proc/sys/net/ipv6/conf";

/** False for a kernel that was built or started without IPv6. The setting `disable_ipv6` does not matter: it is one of each interface. */
export function kernelHasIpv6(): boolean {
  return existsSync(folder);
}

/**
 * The machine's switch for forwarding IPv6. Only `all/forwarding` decides whether packets are forwarded. Writing it also sets `forwarding` of
 * every interface, which makes the machine behave as a router there: it ignores router advertisements, and drops the routes that it has from
 * them. So these settings are put back.
 */
export class Ipv6Forwarding {
  readonly #marker: string;

  /** `marker` is a file that tells later processes that Skein has turned forwarding on. */
  constructor(marker: string) {
    this.#marker = marker;
  }

  /** Whether the machine would not forward without Skein. Whoever turns forwarding on after Skein also changes `default`. */
  get isForSkeinAlone(): boolean {
    return read("all/forwarding") === "0" || (existsSync(this.#marker) && read("default/forwarding") === "0");
  }

  enable(): void {
    if (read("all/forwarding") !== "0") return;
    writeFileSync(this.#marker, "");
    const hosts = readdirSync(folder).filter(
      (name) => name === "default" || (name !== "all" && read(`${name}/forwarding`) === "0"),
    );
    const advertised = hosts.filter((name) => read(`${name}/accept_ra`) === "1");
    // With 2, an interface keeps its routes at the moment when forwarding begins.
    for (const name of advertised) write(`${name}/accept_ra`, "2");
    write("all/forwarding", "1");
    for (const name of hosts) write(`${name}/forwarding`, "0");
    for (const name of advertised) write(`${name}/accept_ra`, "1");
  }

  /** Turns forwarding off, unless somebody else wants it. */
  release(): void {
    if (this.isForSkeinAlone && read("all/forwarding") !== "0") write("all/forwarding", "0");
    rmSync(this.#marker, { force: true });
  }
}

function read(setting: string): string | undefined {
  return unlessGone(() => readFileSync(`${folder}/${setting}`, "utf8").trim());
}

function write(setting: string, value: string): void {
  unlessGone(() => writeFileSync(`${folder}/${setting}`, value));
}

/** Interfaces of containers come and go at any time. */
function unlessGone<Value>(access: () => Value): Value | undefined {
  try {
    return access();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined; // The type of node:fs's errors.
    throw error;
  }
}
