import { relative } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFailed, test } from "vitest";
import manifest from "../../../package.json" with { type: "json" };
import { labName, root } from "../harness/cluster.ts";
import { serverScript } from "../ingress/servers.ts";
import { BackgroundCommand, counterStack } from "../machines/helpers.ts";
import { buildOlderPackage } from "../machines/packages.ts";
import { TestRelease } from "../machines/test-release.ts";
import { previousCommit } from "../upgrade/previous-version.ts";
import { ReleaseCluster, waitFor } from "./cluster.ts";

/*
 * Installs a cluster from the previous release, and upgrades it with the released CLI while a client sends requests to
 * every node. Each test continues from the previous test's state.
 */

const release = new TestRelease();
const siteUrl = "https://shop.test/cgi-bin/wait?0";

beforeAll(() => release.build(), 900_000);
afterAll(() => release.remove());

async function install(cluster: ReleaseCluster, commit: string): Promise<void> {
  const file = `/mnt/${relative(root, await buildOlderPackage(commit))}`;
  await cluster.boot(`dpkg --install ${file} && systemctl enable skeind.socket skeind.service`);
  await cluster.loadImages();
  await cluster.sh("m1", "skein swarm init --advertise-addr 10.99.0.11");
  for (const host of ["m2", "m3", "w1"]) {
    const token = await cluster.sh("m1", `skein swarm join-token --quiet ${host === "w1" ? "worker" : "manager"}`);
    await cluster.sh(host, `skein swarm join --token ${token} 10.99.0.11:2377`);
  }
  await cluster.sh("m1", `sed 's/== w2/== w1/' /mnt/${relative(root, counterStack)} >/tmp/compose.yml`);
  await cluster.sh("m1", "skein stack deploy --resolve-image never -c /tmp/compose.yml counter");
}

function listContainers(cluster: ReleaseCluster): Promise<readonly string[]> {
  const line = "docker inspect --format '{{.Name}} {{.State.StartedAt}}' $(docker ps --quiet) | sort";
  return Promise.all(cluster.hosts.map((host) => cluster.sh(host, line)));
}

/** The hosts keep their logs in memory, so the logs are lost when the lab stops. */
async function printLogs(cluster: ReleaseCluster): Promise<void> {
  for (const host of cluster.hosts)
    console.log((await cluster.try(host, "journalctl --unit skeind --lines 150")).stdout);
}

async function expectUpgradeUnderLoad(cluster: ReleaseCluster): Promise<void> {
  // The logs show whether a restart of skeind took more than 15 seconds, after which its tasks are rescheduled.
  onTestFailed(() => printLogs(cluster));
  const urls = cluster.hosts.map((host) => `http://${cluster.plan(host).address}:8080/`);
  for (const url of urls)
    await waitFor(url, async () => /count: \d+/.test((await cluster.try("client", `curl -s -m 5 ${url}`)).stdout));
  const containers = await listContainers(cluster);
  const load = new BackgroundCommand(cluster, `node ${root}/test/e2e/harness/load.ts 50 10000 ${urls.join(" ")}`);
  const addresses = cluster.hosts.map((host) => `root@${host}`).join(" ");
  const output = await cluster.sh("client", `skein -H ssh://root@m1 machine upgrade ${addresses}`);
  await load.finish();
  expect(output.match(/: installing/g)).toHaveLength(4);
  const report = JSON.parse(load.output.trim());
  console.log(`${report.answered} requests`);
  // The task history distinguishes a fault of the upgrade from health checks that time out on an overloaded host.
  const tasks = await cluster.sh("m1", "skein stack ps --no-trunc counter");
  expect(report, `${output}\n${tasks}`).toMatchObject({ failures: [], uncounted: [] });
  expect(report.answered).toBeGreaterThan(100);
  expect(await listContainers(cluster)).toEqual(containers);
  for (const host of cluster.hosts) expect(await cluster.sh(host, "skeind --version")).toContain(manifest.version);
}

describe(`a cluster from ${previousCommit} that uses the optional features`, () => {
  const cluster = new ReleaseCluster(`${labName.slice(0, 5)}u`, release);
  const skein = (line: string): Promise<string> => cluster.sh("m1", `skein ${line}`);
  let ca: string;

  function deploy(version: number): Promise<string> {
    const common = { image: "busybox:latest", stop_signal: "SIGKILL", command: ["sleep", "1d"] };
    const services = {
      web: {
        ...common,
        command: ["sh", "-c", serverScript.replaceAll("$", "$$$$")],
        environment: { VERSION: `${version}` },
        deploy: { replicas: 2 },
        "x-skein": { http: { host: "shop.test", port: 3000 }, canary: 1 },
      },
      app: { ...common, image: "app:1", deploy: { placement: { constraints: ["node.hostname == m2"] } } },
      db: { ...common, volumes: ["data:/data"], "x-skein": { backup: { to: "share" } } },
    };
    const file = cluster.writeShared("shop.json", JSON.stringify({ services, volumes: { data: {} } }));
    return skein(`stack deploy -c ${file} shop`);
  }

  async function moveDatabase(): Promise<void> {
    const target = (await cluster.findNode("shop_db")) === "m3" ? "w1" : "m3";
    await skein(`service move shop_db --to ${target}`);
    expect(await cluster.findNode("shop_db")).toBe(target);
  }

  /** Waits until the site has responded with both versions, which shows that the canary and the old tasks run. */
  async function waitForBothVersions(): Promise<void> {
    await cluster.waitForSite(siteUrl, /^1 /);
    await cluster.waitForSite(siteUrl, /^2 /);
  }

  beforeAll(async () => {
    await install(cluster, previousCommit);
    ca = await cluster.startAcme(86_400);
    await cluster.pushImage("app:1", "pushed");
    await skein(`backup target add share ${cluster.share}/backups`);
    await deploy(1);
    await cluster.execIn("shop_db", "echo backed-up >/data/value");
    await skein("backup run shop_db");
    await cluster.execIn("shop_db", "echo moved >/data/value");
    await moveDatabase();
    await deploy(2);
    await waitForBothVersions();
  });
  afterAll(() => cluster.stop());

  test("upgrades without a restarted container, a failed request or a new certificate", async () => {
    const addresses = cluster.hosts.map((host) => cluster.plan(host).address);
    const options = JSON.stringify({ addresses, host: "shop.test", ca, method: "POST" });
    const load = new BackgroundCommand(cluster, `node ${root}/test/e2e/ingress/https-load.ts '${options}'`);
    await expectUpgradeUnderLoad(cluster);
    await load.finish();
    const results = load.output
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
    console.log(`${results.length} HTTPS requests`);
    expect(results.filter(({ error }) => error !== undefined)).toEqual([]);
    expect(new Set(results.map(({ serial }) => serial)).size).toBe(1);
  });

  test("keeps the update held until it is promoted", async () => {
    await waitForBothVersions();
    expect(await skein("service inspect --format '{{.UpdateStatus.State}}' shop_web")).toBe("paused");
    await skein("service promote shop_web");
    for (const node of [...cluster.hosts, ...cluster.hosts]) expect(await cluster.fetch(node, siteUrl)).toMatch(/^2 /);
  });

  test("orders a certificate for a new host with the existing ACME settings", async () => {
    await skein("service update --label-add skein.http.host=shop.test,new.test shop_web");
    await cluster.waitForSite(siteUrl.replace("shop", "new"), /^2 /);
  });

  test("starts the pushed image on a node that has never run it", async () => {
    await skein("service update --constraint-rm 'node.hostname == m2' --constraint-add node.hostname==w1 shop_app");
    expect([await cluster.findNode("shop_app"), await cluster.execIn("shop_app", "echo $ORIGIN")]).toEqual([
      "w1",
      "pushed",
    ]);
  });

  test("keeps the moved volume, and moves it again", async () => {
    await skein("service update --force shop_db");
    expect(await cluster.execIn("shop_db", "cat /data/value")).toBe("moved");
    await moveDatabase();
    expect(await cluster.execIn("shop_db", "cat /data/value")).toBe("moved");
  });

  test("restores the earlier build's backup, and makes a new backup", async () => {
    await skein("backup restore --yes shop_db");
    expect(await cluster.execIn("shop_db", "cat /data/value")).toBe("backed-up");
    await skein("backup run shop_db");
    await skein("backup verify shop_db");
    expect((await skein("backup ls --quiet shop_db")).split("\n")).toHaveLength(2);
  });
});
