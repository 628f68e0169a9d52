import { mkdirSync, readdirSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { cacheDirectory } from "../../../deploy/images/cache.ts";
import { installPackages } from "../../../deploy/setup/packages.ts";
import { attempt, run } from "../../../deploy/tools/command.ts";
import { labName, root } from "../harness/cluster.ts";
import { debianPackage } from "../harness/debian-package.ts";
import { capturePackets } from "../harness/packet-capture.ts";
import { BackgroundCommand, counterStack, waitForInstallation } from "./helpers.ts";
import { SshLab, sudoPassword } from "./ssh-lab.ts";

/* Tests `skein machine` against hosts with sshd, sudo and systemd. Each test continues from the previous test's state. */

const name = `${labName.slice(0, 6)}set`;
const lab = new SshLab(name, { managers: 3, workers: 1 });
const managers = "root@m1 alice@m2 bob@m3";
let skein: string;

beforeAll(async () => {
  skein = `env SKEIN_PACKAGE=${root}/${await debianPackage()} skein`;
  if ((await attempt(["dpkg", "--status", "wireguard-tools", "wireguard-go"])).code !== 0)
    await installPackages(["wireguard-tools", "wireguard-go"]);
  const downloads = `${cacheDirectory}/docker-package`;
  mkdirSync(downloads, { recursive: true });
  if (readdirSync(downloads).length === 0) await run(["apt-get", "download", "docker.io"], { directory: downloads });
  // Remove Docker Engine from one host. Put its package into that host's apt cache, because the lab has no package
  // mirror.
  const removeEngine = "dpkg --remove docker.io; cp /mnt/.cache/docker-package/*.deb /var/cache/apt/archives/";
  await lab.start((host) => (host === "w1" ? removeEngine : "rm -rf /var/lib/apt/lists/*"));
  await lab.loadImages(/./, ["m1", "m2", "m3"]);
});
afterAll(() => lab.stop());

function machine(line: string, password = sudoPassword) {
  return lab.try("client", `${skein} machine ${line} --password-stdin`, `${password}\n`);
}

async function expectSuccess(line: string): Promise<string> {
  const { code, stdout, stderr } = await machine(line);
  console.log(`$ skein machine ${line}\n${stdout}${stderr}`);
  expect(code).toBe(0);
  return stdout;
}

function listNodes(): Promise<string> {
  return lab.sh("client", "skein node ls --format '{{.Hostname}} {{.Status}} {{.Availability}}'");
}

test("reports the problems of all hosts at once, and changes nothing", async () => {
  await lab.sh("m3", "docker swarm init --advertise-addr 10.99.0.13");
  await lab.sh(
    "m1",
    "nft 'add table inet test; add chain inet test input { type filter hook input priority 0; }; add rule inet test input tcp dport 2377 drop'",
  );
  const { code, stderr } = await machine(`init ${managers}`, "wrong");
  expect(stderr).toMatch(/alice@m2: sudo failed/);
  expect(stderr).toMatch(/bob@m3: .*`skein takeover plan`/);
  expect(stderr).toMatch(/bob@m3: failed to connect to the manager at 10.99.0.11:2377/);
  expect(code).toBe(1);
  await lab.sh("m3", "docker swarm leave --force");
  await lab.sh("m1", "nft delete table inet test");
  expect(await expectSuccess(`init --dry-run ${managers}`)).toMatch(/alice@m2 +m2 +manager +10.99.0.12 +install Skein/);
  for (const host of lab.hosts)
    expect((await lab.try(host, "ls -d /var/lib/skein*/ | grep -v skein-lab")).stdout).toBe("");
});

test("creates a cluster from three hosts and deploys the example stack with two commands", async () => {
  await lab.sh("client", `sed 's/== w2/== m3/' ${counterStack} >compose.yml`);
  const startedAt = performance.now();
  await expectSuccess(`init ${managers}`);
  await lab.sh("client", "skein stack deploy --resolve-image never -c compose.yml counter");
  console.log(`init and deploy took ${Math.round((performance.now() - startedAt) / 1_000)} s`);
  expect(await lab.sh("client", "curl -s http://10.99.0.12:8080/")).toMatch(/count: \d+/);
  expect(await lab.sh("client", "docker node ls --quiet | wc -l")).toBe("3");
  expect(await lab.sh("client", "skein -H ssh://alice@m2 node ls --quiet | wc -l")).toBe("3");
  // Check that no secret appears in the journal, where sudo logs the arguments of every command.
  const log = await lab.sh("m2", "journalctl --output cat --all");
  expect(log).toContain("COMMAND=");
  for (const secret of ["SWMTKN", sudoPassword.slice(0, 4)]) expect(log).not.toContain(secret);
});

test("installs Docker Engine, and resumes a `machine add` that was killed during the installation", async () => {
  const add = new BackgroundCommand(lab, `${skein} machine add bob@w1`);
  await add.waitForOutput(/installing Docker Engine and Skein/);
  await waitForInstallation(lab, "w1");
  await add.kill();
  await expectSuccess(`add --label 'note=$(touch /hacked) "x"' bob@w1`);
  expect(await lab.sh("w1", "dpkg --audit; ls /hacked 2>/dev/null || :")).toBe("");
  expect(await lab.sh("client", "skein node inspect --format '{{.Spec.Labels.note}}' w1")).toBe('$(touch /hacked) "x"');
  await lab.loadImages(/./, ["w1"]);
});

test("finishes a reboot that was interrupted, and does not reboot the host twice", async () => {
  const reboot = new BackgroundCommand(lab, "skein machine reboot m1");
  await reboot.waitForOutput(/m1: rebooting/);
  await expect.poll(() => lab.sh("m2", "skein node ls"), { timeout: 60_000, interval: 1_000 }).toContain("Unreachable");
  await reboot.kill();
  await expect
    .poll(() => lab.sh("client", "ssh root@m1 docker ps"), { timeout: 60_000, interval: 1_000 })
    .toBeDefined();
  // A drain does not stop this task, because no replacement can start.
  const image = "$(skein service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}' counter_redis)";
  const placement = "--constraint node.hostname==m3 --update-order start-first --no-resolve-image";
  await lab.sh("m2", `skein service create --quiet --name pinned ${placement} ${image}`);
  const failed = await machine("reboot m1 m3 --run 'echo broken >&2; false'");
  expect(failed).toMatchObject({ code: 1, stderr: expect.stringMatching(/broken[\s\S]*--run '.*' m3`/) });
  expect(await listNodes()).toContain("m3 Ready Active");
  const output = await expectSuccess(`reboot m3 --run 'echo "$(id -u) 100%" $DEBIAN_FRONTEND | tee -a /patched'`);
  expect(output).toContain("m3: | 0 100% noninteractive\nm3: rebooting");
  expect(await lab.sh("m3", "cat /patched")).toBe("0 100% noninteractive");
  expect(await lab.sh("m2", "skein service ls --filter name=pinned --format '{{.Replicas}}'")).toBe("1/1");
  await lab.sh("m2", "skein service rm pinned");
  expect(failed.stdout).not.toMatch(/m1: (rebooting|running)/);
  expect(failed.stdout + output).toMatch(
    /while m3 reboots, the tasks of service counter_redis cannot move to another node[\s\S]*m3: rebooting/,
  );
  expect(await listNodes()).toBe("m1 Ready Active\nm2 Ready Active\nm3 Ready Active\nw1 Ready Active");
  expect(await lab.sh("client", "curl -s http://10.99.0.13:8080/")).toMatch(/count: \d+/);
});

test("removes nodes, but refuses to remove a node that has volume data", async () => {
  expect((await machine("rm m3")).stderr).toContain("services still use these volumes on the node: counter_data");
  await expectSuccess("rm m1 w1");
  expect(await listNodes()).toBe("m2 Ready Active\nm3 Ready Active");
  expect(await lab.sh("client", "skein context ls")).not.toContain("m1");
  expect((await machine("reboot m2")).stderr).toContain("--allow-quorum-loss");
});

test("encrypts a cluster whose nodes use public addresses", async () => {
  for (const [index, host] of ["m1", "w1"].entries()) {
    await lab.sh(host, `ip address add 203.0.113.${index + 1}/24 dev eth0`);
    await lab.sh(host, "[ -c /dev/net/tun ] || { mkdir -p /dev/net && mknod /dev/net/tun c 10 200; }");
  }
  const line = "init --name public --subnet 203.0.113.0/24 root@m1 bob@w1";
  expect(await expectSuccess(line)).toContain("encrypted with WireGuard");
  expect(await lab.sh("client", "skein doctor")).toMatch(/encryption-port +ok/);
  await lab.loadImages(/^busybox/, ["m1", "w1"]);
  const create = "skein service create --quiet --no-resolve-image --network app";
  const server = "sh -c 'echo customer-data >index.html; exec httpd -f'";
  await lab.sh("client", "skein network create --driver overlay app");
  await lab.sh("client", `${create} --name web --constraint node.hostname==w1 --publish 8080:80 busybox ${server}`);
  await lab.sh("client", `${create} --name caller --constraint node.hostname==m1 busybox sleep 100000`);
  const fetchBothWays = async (): Promise<void> => {
    for (const [host, command] of [
      ["client", `curl -s -m 5 http://${lab.plan("m1").address}:8080/`],
      ["m1", "docker exec $(docker ps --quiet --filter name=caller) wget -qO- http://web/"],
    ] as const)
      await expect.poll(() => lab.sh(host, command), { timeout: 60_000, interval: 1_000 }).toBe("customer-data");
  };
  const capture = await capturePackets("w1", fetchBothWays, {
    name,
    getAddress: (host) => lab.plan(host).address,
    runOnClient: (command) => lab.sh("client", `bash --norc -c '${command}'`),
  });
  expect(capture).toContain("203.0.113.2.4790");
  expect(capture).not.toMatch(/customer-data|\.4789:/);
  expect(await expectSuccess(line)).toMatch(/w1 .*none \(already a node\)/);
});
