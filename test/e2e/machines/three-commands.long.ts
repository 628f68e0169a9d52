import { readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { version } from "../../../base/version.ts";
import type { Output } from "../../../deploy/tools/command.ts";
import { labName } from "../harness/cluster.ts";
import { SshLab } from "./ssh-lab.ts";
import { releaseUrl, TestRelease } from "./test-release.ts";

/*
 * Builds and signs a release, and installs it as a new user would. The host w2 plays the user's computer: it has no
 * Node.js, Docker or Debian tools, and serves the release on its own loopback address. The servers have Docker Engine
 * and the stack's image, because the lab has no package mirror and no registry. Each test continues from the previous
 * test's state.
 */

const lab = new SshLab(`${labName.slice(0, 5)}rel`, { managers: 3, workers: 2 });
const laptop = "w2";
const image = "localhost:5000/shop:latest";
const managers = ["m1", "m2", "m3"];
const init = `skein machine init ${managers.map((host) => `root@${lab.plan(host).address}`).join(" ")}`;
const release = new TestRelease();
const packagePath = `v${version}/skein_${version}_${process.arch === "x64" ? "amd64" : "arm64"}.deb`;

beforeAll(async () => {
  await release.build();
  const removeTools =
    "for name in node nodejs npm docker dockerd containerd dpkg dpkg-deb; do rm -f /usr/*bin/$name /usr/local/bin/$name; done";
  await lab.start((host) =>
    host === laptop
      ? `systemctl --quiet disable docker.service docker.socket containerd.service 2>/dev/null || :; ${removeTools}`
      : "rm -rf /var/lib/apt/lists/*",
  );
  await lab.loadImages(/^busybox/, managers);
  for (const host of managers) await lab.sh(host, `docker tag busybox:latest ${image}`);
  for (const host of [laptop, "w1"]) await release.serve(lab, host);

  // Debian's default profile adds ~/.local/bin to the PATH if the directory exists.
  await lab.sh(laptop, "useradd --create-home --shell /bin/bash carol");
  await expectSuccess("mkdir -p .ssh .local/bin");
  await expectSuccess("umask 077; cat >.ssh/id_ed25519", readFileSync(`${lab.home}/key`, "utf8"));
  await expectSuccess("cat >.ssh/known_hosts", readFileSync(`${lab.home}/known_hosts`, "utf8"));
  const web = {
    image,
    command: ["sh", "-c", "echo welcome >/index.html; exec httpd -f -p 3000 -h /"],
    deploy: { replicas: 3 },
    "x-skein": { http: { host: "shop.test", port: 3000, tls: "internal" } },
  };
  await expectSuccess("cat >compose.yml", JSON.stringify({ services: { web } }));
}, 900_000);
afterAll(async () => {
  await lab.stop();
  release.remove();
});

/** Runs a command in the unprivileged user's login shell. */
async function runAsUser(line: string, input = ""): Promise<Output> {
  await lab.sh(laptop, "cat >/run/command", `export SKEIN_RELEASE_URL=${releaseUrl}\n${line}`);
  return lab.try(
    laptop,
    "setpriv --reuid carol --regid carol --init-groups --reset-env env -C /home/carol bash -l /run/command",
    input,
  );
}

async function expectSuccess(line: string, input = ""): Promise<string> {
  const { code, stdout, stderr } = await runAsUser(line, input);
  expect(code, `${line}\n${stdout}${stderr}`).toBe(0);
  return stdout + stderr;
}

test("three commands lead from an empty computer to an HTTPS site", async () => {
  expect(await expectSuccess("id -Gn; command -v node npm docker dpkg-deb skein || :")).toBe("carol\n");
  const startedAt = performance.now();
  const getSeconds = (): number => Math.round((performance.now() - startedAt) / 1_000);
  for (const line of [
    'curl -fsSL "$SKEIN_RELEASE_URL/install.sh" | sh',
    init,
    "skein stack deploy -c compose.yml shop",
  ])
    console.log(`$ ${line}\n${await expectSuccess(line)}(${getSeconds()} s)`);
  await expectSuccess("skein ingress ca >ca.pem");
  for (const host of managers) {
    const curl = `curl -fsS --cacert ca.pem --resolve shop.test:443:${lab.plan(host).address} https://shop.test/`;
    expect(await expectSuccess(curl)).toBe("welcome\n");
  }
  console.log(`every server responded over HTTPS after ${getSeconds()} s`);
});

test("install.sh --server installs a package that `machine add` accepts as the cluster's build", async () => {
  await lab.sh("w1", `curl -fsSL ${releaseUrl}/install.sh | sh -s -- --server`);
  expect(await lab.sh("w1", "dpkg --verify skein; systemctl is-active skeind docker")).toBe("active\nactive");
  expect(await expectSuccess("skein machine add root@w1")).toMatch(/root@w1 +w1 +worker +\S+ +join\n/);
  expect(await expectSuccess("skein node ls --format '{{.Status}}'")).toBe("Ready\n".repeat(4));
});

test("install.sh --server completes an interrupted installation", async () => {
  await lab.sh("w1", `dpkg --unpack ${release.mountedDirectory}/site/${packagePath}`);
  await lab.sh("w1", `curl -fsSL ${releaseUrl}/install.sh | sh -s -- --server`);
  expect(await lab.sh("w1", "dpkg --audit; systemctl is-active skeind")).toBe("active");
});

test("the released CLI rejects a modified package, and ignores its damaged cache", async () => {
  const content = readFileSync(`${release.directory}/site/${packagePath}`);
  await expectSuccess(`echo damage >>.cache/skein/packages/${packagePath}`);
  writeFileSync(`${release.directory}/site/${packagePath}`, content.subarray(0, -1));
  expect(await runAsUser("skein machine upgrade")).toMatchObject({
    code: 1,
    stdout: expect.stringContaining("Ignoring the damaged cache"),
    stderr: expect.stringMatching(/does not match its signed checksum.*\nNothing was changed/),
  });
  writeFileSync(`${release.directory}/site/${packagePath}`, content);
  expect(await expectSuccess(`skein machine upgrade --version ${version}`)).toContain("The upgrade is complete");
});

test("install.sh --server fails when skeind cannot start", async () => {
  await lab.sh("w1", "echo SKEIND_LOG_LEVEL=bogus >/etc/default/skeind; systemctl restart skeind");
  expect(await lab.try("w1", `curl -fsSL ${releaseUrl}/install.sh | sh -s -- --server`)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/SKEIND_LOG_LEVEL[\s\S]*skeind does not work/),
  });
});

test("install.sh --server names the logs to read when Docker Engine cannot start", async () => {
  await lab.sh("w1", "systemctl stop docker.socket docker; echo '{' >/etc/docker/daemon.json");
  expect(await lab.try("w1", `curl -fsSL ${releaseUrl}/install.sh | sh -s -- --server`)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("journalctl --unit docker"),
  });
});
