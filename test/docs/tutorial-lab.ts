import { cpSync, writeFileSync } from "node:fs";
import { expect } from "vitest";
import type { StandbyStatus } from "../../model/api/volume-responses.ts";
import { labName } from "../e2e/harness/cluster.ts";
import { debianPackage } from "../e2e/harness/debian-package.ts";
import { SshLab } from "../e2e/machines/ssh-lab.ts";
import { root } from "./code-blocks.ts";
import { prepareShopImages } from "./shop-images.ts";

export const servers: readonly string[] = ["m1", "m2", "m3"];
export const polling = { timeout: 180_000, interval: 1_000 };
/** This host never joins the cluster. It is the SFTP server, and provides the Docker Engine of the workstation. */
const outsideHost = "w1";

/** The three servers and the workstation of the tutorial. */
export class TutorialLab {
  readonly hosts = new SshLab(`${labName.slice(0, 5)}tut`, { managers: 3, workers: 1 });
  /** The working directory of the workstation's shell. */
  directory = this.hosts.home;
  #offline: string | undefined;

  get onlineServers(): readonly string[] {
    return servers.filter((server) => server !== this.#offline);
  }

  async start(): Promise<void> {
    const { hosts } = this;
    const [file, imageScript] = [await debianPackage(), await prepareShopImages()];
    await hosts.start(() => "rm -rf /var/lib/apt/lists/*; echo 'Subsystem sftp internal-sftp' >>/etc/ssh/sshd_config");
    await hosts.loadImages(/^busybox/, servers);
    await hosts.sh(outsideHost, imageScript.replaceAll(root, "/mnt"));
    await this.run(`mkdir dist .ssh; ln -s ${root}/${file} dist/; cp key .ssh/backup; cp known_hosts .ssh/`);
    cpSync(`${root}/deploy/examples/shop`, `${hosts.home}/deploy/examples/shop`, { recursive: true });
  }

  /** Runs a script on the workstation, and returns both of its output streams. */
  async attempt(script: string): Promise<{ readonly code: number; readonly stdout: string }> {
    const setup = `exec 2>&1; set -e; cd ${this.directory}; export SKEIN_BUILD_HOST=ssh://root@${outsideHost}`;
    return await this.hosts.try("client", `${setup}\n${script}`);
  }

  async run(script: string, expectedCode = 0): Promise<string> {
    const { code, stdout } = await this.attempt(script);
    console.log(`${new Date().toISOString()} $ ${script}\n${stdout}`);
    expect(code, script).toBe(expectedCode);
    return stdout;
  }

  /** Replaces the tutorial's entry in /etc/hosts, which the workstation shares with the test machine. */
  resolveShopTo(server: string): void {
    const { address } = this.hosts.plan(server);
    const entries = ["shop.test", "staging.shop.test"].map((name) => `resolve = ${name}:443:${address}\n`);
    writeFileSync(`${this.hosts.home}/.curlrc`, `silent\nshow-error\nmax-time = 30\n${entries.join("")}`);
  }

  async powerOff(server: string): Promise<void> {
    this.#offline = server;
    await this.hosts.powerOff(server);
  }

  /** Powers the offline server on, and waits until it has rejoined. */
  async powerOn(): Promise<void> {
    await this.hosts.powerOn(this.#offline ?? "");
    const ready = expect.stringMatching(/^Ready (Leader|Reachable)$/);
    await expect
      .poll(() => this.query("node ls --format '{{.Status}} {{.ManagerStatus}}'"), polling)
      .toEqual([ready, ready, ready]);
    this.#offline = undefined;
  }

  /** Runs a read-only `skein` command on a server that is online, and returns the sorted lines of its output. */
  async query(line: string): Promise<readonly string[]> {
    return (await this.hosts.sh(this.onlineServers[0] ?? "", `skein ${line}`)).split("\n").sort();
  }

  listNodes(service: string): Promise<readonly string[]> {
    return this.query(`service ps --filter desired-state=running --format {{.Node}} ${service}`);
  }

  async getStandby(): Promise<StandbyStatus | undefined> {
    const curl = "curl -fsS --unix-socket /run/skein/skein.sock http://localhost/skein/v1/standbys?service=shop_db";
    return (JSON.parse(await this.hosts.sh(this.onlineServers[0] ?? "", curl)) as readonly StandbyStatus[])[0];
  }

  async waitForStandby(capturedAfter: number): Promise<void> {
    const getCaptureTime = async (): Promise<number> => Date.parse((await this.getStandby())?.Copy?.CapturedAt ?? "");
    await expect.poll(getCaptureTime, { ...polling, timeout: 360_000 }).toBeGreaterThan(capturedAfter);
  }

  async waitForLossOfDatabase(): Promise<void> {
    await expect.poll(() => this.getStandby(), { ...polling, interval: 250 }).toMatchObject({ IsSourceLost: true });
  }

  /** Fails while a standby refresh has paused the database. */
  async querySql(sql: string): Promise<readonly string[]> {
    const [server = ""] = await this.listNodes("shop_db");
    const psql = "docker exec -i $(docker ps -q --filter name=shop_db.1) psql -U postgres -At -v ON_ERROR_STOP=1";
    return (await this.hosts.sh(server, psql, sql)).split("\n");
  }
}
