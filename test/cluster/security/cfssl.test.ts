import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { postJson } from "../../../manager/ca/io/post-json.ts";
import { freePort, type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { joinSwarm, startSwarm, trustRoot, usesRoot } from "../harness/rotation.ts";

/* Uses real cfssl as the external CA, with a root CA that cfssl generates. */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

const nodeUsages = ["signing", "key encipherment", "server auth", "client auth"];
/** cfssl releases after 1.2 read `ca_constraint`, and earlier releases read `is_ca`. */
const CA = {
  usages: ["cert sign", "crl sign"],
  expiry: "87600h",
  is_ca: true,
  ca_constraint: { is_ca: true },
  allowed_extensions: ["2.5.29.19"],
};

async function serveCfssl(algo: "ecdsa" | "rsa", usages = nodeUsages) {
  const cwd = cluster.directory;
  const generateCertificate = (args: readonly string[], request: object): { cert: string; key: string } => {
    const input = JSON.stringify({ ...request, key: { algo, size: algo === "rsa" ? 2048 : 256 } });
    return JSON.parse(String(execFileSync("cfssl", ["gencert", ...args, "-"], { cwd, input, stdio: "pipe" })));
  };
  const keep = (name: string, { cert, key }: ReturnType<typeof generateCertificate>): string => {
    writeFileSync(join(cwd, `${name}.pem`), cert);
    writeFileSync(join(cwd, `${name}.key`), key);
    return cert;
  };
  const signer = ["-ca=ca.pem", "-ca-key=ca.key"];
  const root = keep("ca", generateCertificate(["-initca"], { CN: "Example CA", names: [{ C: "DE", O: "Example" }] }));
  keep("tls", generateCertificate(signer, { CN: "cfssl", hosts: ["127.0.0.1"] }));
  const signing = { default: { usages, expiry: "2160h" }, profiles: { CA } };
  writeFileSync(join(cwd, "config.json"), JSON.stringify({ signing }));
  const port = await freePort();
  const flags = ["-address=127.0.0.1", `-port=${port}`, "-config=config.json", "-tls-cert=tls.pem", "-tls-key=tls.key"];
  const server = spawn("cfssl", ["serve", ...signer, ...flags], { cwd, stdio: "ignore" });
  const ended = once(server, "exit");
  onTestFinished(async () => {
    server.kill();
    await ended;
  });
  const api = `https://127.0.0.1:${port}/api/v1/cfssl`;
  await until("cfssl", () => postJson(`${api}/info`, {}, { root, timeoutMs: 5_000 }).catch(() => false));
  return { root, file: join(cwd, "ca.pem"), external: `protocol=cfssl,url=${api}/sign` };
}

const swarm = ({ socket }: TestNode, ...args: string[]) => skein(["swarm", ...args], { host: `unix://${socket}` });
const succeeded = { exitCode: 0, stderr: "" };

test.each(["ecdsa", "rsa"] as const)(
  "rotates to a cfssl root CA and back to the built-in CA (%s key)",
  async (algo) => {
    const { root, file, external } = await serveCfssl(algo);
    const testNodes = await startSwarm(cluster, 2, 1);
    const [via] = testNodes as [TestNode];
    expect(await swarm(via, "ca", "-q", "--rotate", "--ca-cert", file, "--external-ca", external)).toMatchObject(
      succeeded,
    );
    for (const testNode of testNodes) await until(`${testNode.name} to trust cfssl`, () => usesRoot(testNode, root));
    expect(await swarm(via, "ca", "-q", "--rotate")).toMatchObject(succeeded);
    const own = await trustRoot(via);
    expect(own).not.toBe(root);
    for (const testNode of testNodes)
      await until(`${testNode.name} to trust the managers`, () => usesRoot(testNode, own));
  },
);

test("creates a swarm with cfssl as its CA, and lets another manager join", async () => {
  const { root, file, external } = await serveCfssl("ecdsa");
  const [first, second] = [await cluster.start("m1"), await cluster.start("m2")];
  const flags = ["--listen-addr", first.address, "--external-ca", `${external},cacert=${file}`];
  expect(await swarm(first, "init", ...flags)).toMatchObject(succeeded);
  await joinSwarm(second, first, (await first.request("GET", "/swarm")).body.JoinTokens.Manager);
  expect(await usesRoot(second, root)).toBe(true);
  expect((await second.request("GET", "/nodes")).body).toHaveLength(2);
});

test.each(["client auth", "server auth"])(
  'rejects a cfssl profile that lacks the "%s" usage before any node certificate is issued',
  async (usage) => {
    const { file, external } = await serveCfssl(
      "ecdsa",
      nodeUsages.filter((one) => one !== usage),
    );
    const [via] = (await startSwarm(cluster, 1, 0)) as [TestNode];
    const { stderr } = await swarm(via, "ca", "-d", "--rotate", "--ca-cert", file, "--external-ca", external);
    expect(stderr).toContain(`add "${usage}" to the usages`);
  },
);
