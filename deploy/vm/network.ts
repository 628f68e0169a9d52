import { attempt, type CommandOptions, type Output, run } from "../tools/command.ts";

/**
 * The source address that the host uses to connect to the servers. Like a real client's address, it is outside the
 * servers' subnet.
 */
export const clientAddress = "198.51.100.7";

/** A network namespace with a bridge for the servers. It has no link to the host's own network. */
export class VmNetwork {
  readonly name = `skein-vm-${process.pid}`;

  async create(): Promise<void> {
    await run(["ip", "netns", "add", this.name]);
    await this.#configure([
      "link set lo up",
      "link add br0 address 52:54:00:00:00:01 up type bridge",
      "address add 192.0.2.1/24 dev br0",
      `address add ${clientAddress}/32 dev br0`,
      `route replace 192.0.2.0/24 dev br0 src ${clientAddress}`,
    ]);
  }

  async addTap(name: string): Promise<void> {
    await this.#configure([`tuntap add ${name} mode tap`, `link set ${name} master br0 up`]);
  }

  /** Returns the command line that runs `argv` in the namespace. */
  wrap(argv: readonly string[]): string[] {
    return ["nsenter", `--net=/run/netns/${this.name}`, ...argv];
  }

  attempt(argv: readonly string[], options?: CommandOptions): Promise<Output> {
    return attempt(this.wrap(argv), options);
  }

  async remove(): Promise<void> {
    await attempt(["ip", "netns", "delete", this.name]); // Ignore errors, because the namespace does not exist if `create` has not run.
  }

  async #configure(commands: readonly string[]): Promise<void> {
    await run(["ip", "-n", this.name, "-batch", "-"], { input: `${commands.join("\n")}\n` });
  }
}
