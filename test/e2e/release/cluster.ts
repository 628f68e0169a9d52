import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { until } from "../../../deploy/tools/until.ts";
import { preparePebble } from "../ingress/servers.ts";
import { BackgroundCommand } from "../machines/helpers.ts";
import { SshLab } from "../machines/ssh-lab.ts";
import type { TestRelease } from "../machines/test-release.ts";

export function waitFor<Result>(what: string, poll: () => Promise<Result | undefined | false>): Promise<Result> {
  return until({ what, timeoutMs: 240_000, everyMs: 500 }, poll);
}

/** Three managers and a worker under systemd, and a client with the released CLI. */
export class ReleaseCluster extends SshLab {
  /** A directory that every server has mounted, like an NFS share. */
  readonly share: string;
  readonly #release: TestRelease;
  readonly #hostShare: string;

  constructor(name: string, release: TestRelease) {
    super(name, { managers: 3, workers: 1 });
    this.#release = release;
    this.#hostShare = `${release.directory}/${name}`;
    this.share = `${release.mountedDirectory}/${name}`;
  }

  /** Boots the hosts. `imageCommand` runs on each server before its first boot. */
  async boot(imageCommand = ":"): Promise<void> {
    mkdirSync(`${this.#hostShare}/backups`, { recursive: true });
    await this.start(() => `rm -rf /var/lib/apt/lists/*; ${imageCommand}`);
    await this.#release.installCli(this);
  }

  /** Writes a file into the share, and returns its path on the servers. */
  writeShared(name: string, content: string): string {
    writeFileSync(`${this.#hostShare}/${name}`, content);
    return `${this.share}/${name}`;
  }

  /** Starts an ACME CA on the client, and configures the cluster to use it. Returns the CA's root certificate. */
  async startAcme(validitySeconds: number): Promise<string> {
    const pebble = await preparePebble(
      this.home,
      this.plan("client").address,
      this.plan("m1").address,
      validitySeconds,
    );
    // The servers end with the lab, which kills the client's processes.
    const servers = new BackgroundCommand(this, `sh ${pebble.script}`);
    await servers.waitForOutput(/Listening on/);
    const fetchRoot = pebble.fetchRootCommand.join(" ");
    const root = await waitFor(
      "Pebble's root certificate",
      async () => (await this.try("client", fetchRoot)).stdout || false,
    );
    writeFileSync(`${this.home}/acme-root.pem`, root);
    copyFileSync(`${this.home}/pebble.crt`, `${this.#hostShare}/pebble.crt`);
    await this.sh("m1", `skein ingress update ${pebble.ingressFlags.join(" ").replace(this.home, this.share)}`);
    return root;
  }

  /** Requests an HTTPS URL through a node, and returns the body. Returns an empty string if the request fails. */
  async fetch(node: string, url: string, curlFlags = ""): Promise<string> {
    const connect = `--connect-to ::${this.plan(node).address}:`;
    return (
      await this.try("client", `curl -fs -m 20 --cacert acme-root.pem ${connect} ${curlFlags} '${url}'`)
    ).stdout.trim();
  }

  /** Waits until every node responds with a body that matches. */
  async waitForSite(url: string, body: RegExp): Promise<void> {
    for (const node of this.hosts)
      await waitFor(`${url} on ${node} to match ${body}`, async () => body.test(await this.fetch(node, url)));
  }

  /** Commits a variant of busybox on m1's engine, pushes it, and deletes the local copy. */
  async pushImage(name: string, origin: string): Promise<void> {
    const build = `id=$(docker create busybox:latest) && docker commit --change 'ENV ORIGIN=${origin}' $id ${name}`;
    await this.sh("m1", `${build} && docker rm $id && skein image push ${name} && docker image rm ${name}`);
  }

  /** Waits for the service's only running task, and returns its node. */
  findNode(service: string): Promise<string> {
    return waitFor(`a running task of ${service}`, async () => {
      const { stdout } = await this.try(
        "m1",
        `skein service ps -f desired-state=running --format '{{.Node}} {{.CurrentState}}' ${service}`,
      );
      return /^(\w+) Running/.exec(stdout)?.[1];
    });
  }

  /** Runs a shell command in the service's only task. The command must not contain single quotes. */
  async execIn(service: string, command: string): Promise<string> {
    return this.sh(
      await this.findNode(service),
      `docker exec $(docker ps -qf 'name=^${service}\\.[0-9]') sh -c '${command}'`,
    );
  }
}
