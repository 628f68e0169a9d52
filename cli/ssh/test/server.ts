import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { freePort } from "../../../raft/test/free-port.ts";

/**
 * A real sshd on the loopback interface, with its own keys. When ssh runs with `environment`, it reads only this
 * server's client configuration. All hostnames lead to this server, but the following hostnames simulate failures:
 * - "down" refuses connections.
 * - "unknown" has no known host key.
 * - "changed" has a different host key.
 * - "denied" has no authorized key.
 */
export class TestSshServer {
  readonly directory = mkdtempSync(`${tmpdir()}/skein-sshd-`);
  readonly environment = { PATH: `${this.directory}/client:${process.env["PATH"]}` };
  /** The first directory in the PATH of remote commands. */
  readonly remoteBin = `${this.directory}/remote`;
  #sshd: ChildProcess | undefined;
  #log = "";

  /** `settings` are lines of sshd_config. `wrapper` is a command that runs sshd. */
  async start(settings: readonly string[] = [], wrapper: readonly string[] = []): Promise<void> {
    const { directory } = this;
    const port = await freePort();
    for (const name of ["host", "user"])
      execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", `${directory}/${name}.key`]);
    this.#writeClientFiles(port, await freePort());
    mkdirSync(this.remoteBin);
    const config = [
      ...settings,
      `ListenAddress 127.0.0.1:${port}`,
      `HostKey ${directory}/host.key`,
      `AuthorizedKeysFile ${directory}/user.key.pub`,
      `SetEnv HOME=${directory} PATH=${this.remoteBin}:/usr/bin:/bin`,
      ...["PidFile none", "StrictModes no", "UsePAM no", "AuthenticationMethods publickey", "LogLevel VERBOSE"],
    ];
    writeFileSync(`${directory}/sshd_config`, `${config.join("\n")}\n`);
    if (userInfo().uid === 0) mkdirSync("/run/sshd", { recursive: true });
    const [program = "", ...argv] = [...wrapper, "/usr/sbin/sshd", "-D", "-e", "-f", `${directory}/sshd_config`];
    const sshd = spawn(program, argv, { stdio: ["ignore", "ignore", "pipe"] });
    this.#sshd = sshd;
    await new Promise<void>((resolve, reject) => {
      sshd.once("error", reject).once("exit", () => reject(new Error(`sshd exited: ${this.#log}`)));
      sshd.stderr.setEncoding("utf8").on("data", (text: string) => {
        this.#log += text;
        if (this.#log.includes("Server listening")) resolve();
      });
    });
  }

  get loginCount(): number {
    return this.#log.split("Accepted publickey").length - 1;
  }

  /** Returns the running ssh clients of this server, optionally only the clients for one host name. */
  listClients(host?: string): readonly number[] {
    return readdirSync("/proc")
      .map(Number)
      .filter((pid) => {
        const commandLine = readCommandLine(pid);
        const isClient = commandLine.includes(`\0-F\0${this.directory}/ssh_config\0`);
        return isClient && (host === undefined || commandLine.includes(`\0--\0${host}\0`));
      });
  }

  async stop(): Promise<void> {
    const sshd = this.#sshd;
    if (sshd?.kill() === true) await once(sshd, "exit");
    rmSync(this.directory, { recursive: true, force: true });
  }

  #writeClientFiles(port: number, closedPort: number): void {
    const { directory } = this;
    const readKey = (name: string): string => readFileSync(`${directory}/${name}.key.pub`, "utf8");
    writeFileSync(`${directory}/known_hosts`, `server ${readKey("host")}changed ${readKey("user")}`);
    const config = `Host down
  Port ${closedPort}
Host unknown
  HostKeyAlias unknown
Host changed
  HostKeyAlias changed
Host denied
  PubkeyAuthentication no
Host *
  HostName 127.0.0.1
  Port ${port}
  HostKeyAlias server
  IdentityFile ${directory}/user.key
  IdentityAgent none
  UserKnownHostsFile ${directory}/known_hosts
  KexAlgorithms curve25519-sha256
`;
    writeFileSync(`${directory}/ssh_config`, config);
    mkdirSync(`${directory}/client`);
    const script = `#!/bin/sh\nexec /usr/bin/ssh -F ${directory}/ssh_config "$@"\n`;
    writeFileSync(`${directory}/client/ssh`, script, { mode: 0o755 });
  }
}

function readCommandLine(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8");
  } catch {
    return ""; // The entry is not a process, or the process has exited.
  }
}
