import { relative } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { version } from "../../../base/version.ts";
import { readPackage } from "../../../cli/machine/package.ts";
import { until } from "../../../deploy/tools/until.ts";
import { labName, root } from "../harness/cluster.ts";
import { debianPackage } from "../harness/debian-package.ts";
import { previousCommit } from "../upgrade/previous-version.ts";
import { BackgroundCommand, counterStack, waitForInstallation } from "./helpers.ts";
import { buildOlderPackage } from "./packages.ts";
import { SshLab, sudoPassword } from "./ssh-lab.ts";

/*
 * Upgrades a cluster that was installed manually with the previous release, while a client sends requests to every node. Each
 * test continues from the previous test's state.
 */

const lab = new SshLab(`${labName.slice(0, 6)}up`, { managers: 3, workers: 1 });
const addresses = "root@m1 bob@m2 root@m3 alice@w1";
let current: string;
let load: BackgroundCommand | undefined;
let containers: readonly string[];

beforeAll(async () => {
  current = await debianPackage();
  const older = relative(root, await buildOlderPackage(previousCommit));
  await lab.start(() => `rm -rf /var/lib/apt/lists/*; dpkg --install /mnt/${older}`);
  await lab.loadImages();
  await lab.sh("m1", "skein swarm init --advertise-addr 10.99.0.11");
  for (const host of ["m2", "m3", "w1"]) {
    const token = await lab.sh("m1", `skein swarm join-token --quiet ${host === "w1" ? "worker" : "manager"}`);
    await lab.sh(host, `skein swarm join --token ${token} 10.99.0.11:2377`);
  }
  await lab.sh("m1", `sed 's/== w2/== w1/' /mnt/${relative(root, counterStack)} >/tmp/compose.yml`);
  await lab.sh("m1", "skein stack deploy --resolve-image never -c /tmp/compose.yml counter");
  await lab.sh("client", "cat >password", `${sudoPassword}\n`);
  containers = await listContainers();
  const urls = lab.hosts.map((host) => `http://${lab.plan(host).address}:8080/`);
  for (const url of urls)
    await until({ what: url, timeoutMs: 60_000, everyMs: 500 }, async () =>
      /count: \d+/.test((await lab.try("client", `curl -s -m 5 ${url}`)).stdout),
    );
  load = new BackgroundCommand(lab, `node ${root}/test/e2e/harness/load.ts 50 10000 ${urls.join(" ")}`);
});
afterAll(async () => {
  await load?.kill();
  await lab.stop();
});

function listContainers(): Promise<readonly string[]> {
  const line = "docker inspect --format '{{.Name}} {{.Id}} {{.State.StartedAt}}' $(docker ps --all --quiet) | sort";
  return Promise.all(lab.hosts.map((host) => lab.sh(host, line)));
}

function formatUpgrade(options: string): string {
  return `skein -H ssh://root@m1 machine upgrade --password-stdin ${options} <password`;
}

async function upgrade(options: string): Promise<{ readonly code: number; readonly output: string }> {
  const { code, stdout: output } = await lab.try("client", `${formatUpgrade(options)} 2>&1`);
  console.log(`$ skein machine upgrade ${options}\n${output.replace(/AGE-SECRET-KEY\S+/, "…")}`);
  return { code, output };
}

/** Returns the hosts that have been upgraded. */
async function listUpgradedHosts(): Promise<readonly string[]> {
  const versions = await Promise.all(lab.hosts.map((host) => lab.sh(host, "skeind --version")));
  return lab.hosts.filter((_, index) => versions[index]?.includes(version));
}

async function damageStoredPackage(host: string, build = readPackage(`${root}/${current}`).build): Promise<void> {
  await lab.sh(host, `printf XXXX | dd of=/var/lib/skein-machine/${build}.deb bs=1 seek=1000000 conv=notrunc,nocreat`);
}

test("upgrades even when the SSH connection is cut and the command is killed", async () => {
  const first = new BackgroundCommand(lab, formatUpgrade(`--package ${root}/${current} ${addresses}`));
  await first.waitForOutput(/uploading/);
  const second = upgrade(`--package ${root}/${current} ${addresses}`);

  await first.waitForOutput(/Saved the cluster state to \S+\.age/);
  const [, cutHost = ""] = await first.waitForOutput(/(m\d): installing/);
  await waitForInstallation(lab, cutHost);
  const listener = "$(systemctl show --property MainPID --value ssh)";
  await lab.sh(cutHost, `kill -KILL $(pgrep --exact sshd | grep -vx ${listener})`);
  await first.waitForOutput(/reconnecting/);
  expect(await second).toEqual({ code: 1, output: expect.stringContaining("is working on this cluster") });
  const [, killedHost = ""] = await first.waitForOutput(/ready \(1 of 4\)\n(?:.*\n)*?(m\d): installing/);
  await waitForInstallation(lab, killedHost);
  await first.kill();
  console.log(first.output);

  // No addresses are needed, because the interrupted upgrade stored them in node labels.
  expect((await upgrade(`--package ${root}/${current}`)).code).toBe(0);
  expect(await listUpgradedHosts()).toEqual(lab.hosts);
  for (const host of lab.hosts) expect(await lab.sh(host, "dpkg --audit")).toBe("");
  expect(await lab.sh("m1", "skein config ls --quiet")).toBe("");
});

test("rolls back to the manually installed build", async () => {
  await lab.sh("m1", "skein network create --driver overlay later");
  expect(await upgrade("--rollback")).toEqual({
    code: 1,
    output: expect.stringMatching(/network later was added[\s\S]*--yes/),
  });
  expect(await listUpgradedHosts()).toEqual(lab.hosts);
  expect((await upgrade("--rollback --yes")).code).toBe(0);
  expect(await lab.sh("m1", "skein network ls")).not.toContain("later");
  expect(await listUpgradedHosts()).toEqual([]);
});

test("no container is restarted and no request is dropped during the upgrade and the rollback", async () => {
  await load?.finish();
  const report = JSON.parse(load?.output.trim() ?? "");
  console.log(`${report.answered} requests`);
  expect(report).toMatchObject({ failures: [], uncounted: [] });
  expect(report.answered).toBeGreaterThan(100);
  const tasks = await lab.sh("m1", "skein stack ps --no-trunc counter");
  // An extra container means that a node was marked down. The logs show how long its daemon took to restart.
  const logs = await Promise.all(lab.hosts.map((host) => lab.sh(host, "journalctl --unit skeind --lines 200")));
  expect(await listContainers(), [tasks, ...logs].join("\n")).toEqual(containers);
});

test("leaves no fallback DNS resolver running", async () => {
  for (const host of lab.hosts) {
    expect(await lab.sh(host, "journalctl --unit 'skeind-standby-dns-*'")).toContain("fallback DNS resolver started");
    await until({ what: `the fallback resolver on ${host} to exit`, timeoutMs: 60_000, everyMs: 500 }, async () => {
      return (await lab.sh(host, "systemctl list-units --no-legend 'skeind-standby-dns-*'")) === "";
    });
    expect(await lab.sh(host, "nft list tables")).not.toContain("skein-standby");
  }
});

test("uploads the package again only to a node whose stored copy is damaged", async () => {
  await damageStoredPackage("m2");
  const { code, output } = await upgrade(`--package ${root}/${current} --skip w1`);
  expect([code, output.match(/\w+: uploading/g)]).toEqual([0, ["m2: uploading"]]);
});

test("rejects a rollback to a damaged package before it changes a node", async () => {
  await damageStoredPackage("m3", await lab.sh("m3", "cat /var/lib/skein-machine/previous"));
  expect(await upgrade("--rollback --skip w1")).toEqual({
    code: 1,
    output: expect.stringMatching(/m3: .*the stored package is damaged/),
  });
  expect(await listUpgradedHosts()).toEqual(["m1", "m2", "m3"]);
});

test("stops at the first node that does not start, and rolls that node back", async () => {
  // The upgrade must recreate these packages from the installed files, because the rollback needs them.
  for (const host of ["m1", "m2", "m3"]) await damageStoredPackage(host);
  const breakDaemon = "sed -i '2i exit 1' broken/usr/lib/skein/bin/skeind && sed -i /skeind$/d broken/DEBIAN/md5sums";
  await lab.sh(
    "client",
    `dpkg-deb --raw-extract ${root}/${current} broken && ${breakDaemon} && dpkg-deb -Znone --build broken`,
  );
  const { code, output } = await upgrade("--package broken.deb --skip w1 --timeout 10s");
  expect(code).toBe(1);
  expect(output).toMatch(/Saved the cluster state to \S+\.age[\s\S]*The upgrade has stopped/);
  expect(output.match(/: installing/g)).toHaveLength(1);
  // Pass the addresses of all nodes, because --host names only the manager m1, which may be the failed node.
  const rollback = await upgrade(`--rollback --skip w1 ${addresses}`);
  expect([rollback.code, rollback.output.match(/: installing/g)?.length]).toEqual([0, 1]);
  expect(await lab.sh("m1", "skein node ls")).not.toMatch(/Down|Unreachable/);
});
