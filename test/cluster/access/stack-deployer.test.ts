import { execFile } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Outcome, skein } from "../../../cli/test/session.ts";
import { docker } from "../../../deploy/setup/docker-cli.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { TestCluster, type TestNode } from "../harness/cluster.ts";
import { startSwarm, trustRoot } from "../harness/rotation.ts";
import { serveOverTcp, type TcpApi } from "../harness/serve-over-tcp.ts";

/*
 * Tests a user with the deploy role who is limited to the stack "shop". The user runs the docker CLI over TCP. Another
 * stack, "bank", belongs to an admin.
 */

const cluster = new TestCluster();
const engine = new FakeEngine();
const withDocker = test.runIf(existsSync(docker));
let manager: TestNode;
let api: TcpApi;
let deployerEnvironment: Record<string, string>;

async function asAdmin(line: string): Promise<string> {
  const outcome = await skein(line.split(" "), { host: `unix://${manager.socket}`, directory: cluster.directory });
  expect(outcome.exitCode, outcome.stderr).toBe(0);
  return outcome.stdout;
}

function asDeployer(line: string): Promise<Outcome> {
  return new Promise((resolve) => {
    const options = { env: deployerEnvironment, cwd: cluster.directory };
    const child = execFile(docker, line.split(" "), options, (_error, stdout, stderr) => {
      resolve({ exitCode: child.exitCode ?? -1, stdout, stderr });
    });
  });
}

const createService = (flags: string): Promise<Outcome> =>
  asDeployer(`service create -d --no-resolve-image -l com.docker.stack.namespace=shop --name shop_x ${flags} busybox`);

beforeAll(async () => {
  [manager] = (await startSwarm(cluster, 1, 0)) as [TestNode];
  // Remove the fake engine's networks, because the fake ignores the label filter that `stack rm` sends.
  engine.networks = [];
  await engine.listen(manager.engineSocket);
  api = await serveOverTcp(cluster, manager);
  writeFileSync(`${cluster.directory}/ca.pem`, await trustRoot(manager));
  writeFileSync(`${cluster.directory}/content`, "x");
  const token = (
    await asAdmin("access grant ci --role deploy --stack shop --token --host tcp://127.0.0.1:2376")
  ).trim();
  deployerEnvironment = {
    DOCKER_HOST: `tcp://127.0.0.1:${api.port}`,
    DOCKER_TLS_VERIFY: "1",
    DOCKER_CERT_PATH: cluster.directory,
    DOCKER_CONFIG: cluster.directory,
  };
  // DOCKER_CUSTOM_HEADERS would need docker 27.1.
  const HttpHeaders = { Authorization: `Bearer ${token}` };
  writeFileSync(`${cluster.directory}/config.json`, JSON.stringify({ HttpHeaders }));
  const inBank = "--label com.docker.stack.namespace=bank";
  await asAdmin("network create --driver overlay proxy");
  await asAdmin(`secret create ${inBank} bank_vault content`);
  await asAdmin(`service create -d --no-resolve-image ${inBank} --name bank_vault --network proxy -p 8443:80 busybox`);
});
afterAll(async () => {
  await api.close();
  await engine.close();
  await cluster.close();
});

withDocker("deploys external secrets and configs that the deployer created, and keeps them on stack rm", async () => {
  for (const kind of ["secret", "config"]) {
    expect(await asDeployer(`${kind} create shop_key content`)).toMatchObject({ exitCode: 0 });
  }
  await asAdmin("secret create --label skein.stack=shop licence content");
  const key = { external: true, name: "shop_key" };
  const web = { image: "busybox", secrets: ["key", "licence"], configs: ["key"] };
  const compose = { services: { web }, secrets: { key, licence: { external: true } }, configs: { key } };
  writeFileSync(`${cluster.directory}/compose.yml`, JSON.stringify(compose));
  const deployed = await asDeployer("stack deploy --detach --resolve-image never -c compose.yml shop");
  expect(deployed.exitCode, deployed.stderr).toBe(0);
  const removed = await asDeployer("stack rm shop");
  expect(removed.exitCode, removed.stderr).toBe(0);
  expect((await asDeployer("secret ls --format {{.Name}}")).stdout).toBe("licence\nshop_key\n");
  expect((await asDeployer("config ls --format {{.Name}}")).stdout).toBe("shop_key\n");
  expect(await asDeployer("config rm shop_key")).toMatchObject({ exitCode: 0 });
});

withDocker("hides an admin's secret that is only named after the stack", async () => {
  await asAdmin("secret create shop_root content");
  expect((await asDeployer("secret inspect shop_root")).stderr).toContain("not found");
});

withDocker.each([
  ["secret create key content", 'name it shop_key, and set "name: shop_key" in the compose file'],
  [
    "secret create -l skein.stack=bank shop_gift content",
    "lacks permission to put secret shop_gift outside stack shop",
  ],
  ["network create -d overlay shop_back", "--label com.docker.stack.namespace=shop"],
  ["service create -d --no-resolve-image --name shop_y busybox", "--label com.docker.stack.namespace=shop"],
])("names the fix when it denies: %s", async (line, fix) => {
  expect((await asDeployer(line)).stderr).toContain(fix);
});

withDocker.each<[string, (name: string) => Promise<Outcome>]>([
  ["a new secret", (name) => asDeployer(`secret create ${name} content`)],
  ["a secret of a service", (name) => createService(`--secret ${name}`)],
  ["an affinity", (name) => createService(`-l skein.affinity=service==${name}`)],
  ["an alias", (name) => createService(`--network name=proxy,alias=${name}`)],
])("returns the same error whether or not another stack has the name of %s", async (_, attempt) => {
  const [existing, missing] = [await attempt("bank_vault"), await attempt("bank_other")];
  expect(existing.exitCode).toBe(1);
  expect(existing.stderr.replaceAll("bank_vault", "bank_other")).toBe(missing.stderr);
});

withDocker.each([
  { stack: "shop_admin", prefix: "shop_admin" },
  { stack: "shop_audit", prefix: "shop_AUDIT" },
  { stack: "SHOP_Legal", prefix: "shop_legal" },
])("reserves new names that begin with $prefix once the stack $stack exists", async ({ stack, prefix }) => {
  const inShop = "-l com.docker.stack.namespace=shop";
  const createNamed = (name: string): Promise<Outcome> =>
    asDeployer(`service create -d --no-resolve-image ${inShop} --name ${name} busybox`);
  expect(await createNamed(`${prefix}_old`)).toMatchObject({ exitCode: 0 });
  const inOther = `--label com.docker.stack.namespace=${stack}`;
  await asAdmin(`network create -d overlay ${inOther} ${stack}_default`);
  for (const { stderr } of [
    await createNamed(`${prefix}_x`),
    await asDeployer(`network create -d overlay --label com.docker.stack.namespace=shop ${prefix}_x`),
    await asDeployer(`secret create ${prefix}_x content`),
  ])
    expect(stderr).toContain("this name is reserved");
  await asAdmin(`service create -d --no-resolve-image ${inOther} --name ${stack}_x busybox`);
  expect(await asDeployer(`service update -d --env-add A=1 ${prefix}_old`)).toMatchObject({ exitCode: 0 });
  expect(await asDeployer(`service rm ${prefix}_old`)).toMatchObject({ exitCode: 0 });
});

withDocker("lists each reason of a denial in the audit log, and merges only equal reasons", async () => {
  const mount = "--mount type=bind,src=/etc,dst=/host";
  for (const flags of [mount, "--cap-add SYS_ADMIN", mount]) await createService(flags);
  const { body } = await manager.request("GET", "/skein/v1/audit?by=ci");
  const countOf = (text: string) => body.filter((line) => line.Error?.includes(text)).map((line) => line.Count);
  expect([countOf("/etc"), countOf("SYS_ADMIN")]).toEqual([[2], [1]]);
});

withDocker.each([
  "--network name=proxy,alias=api.example.com",
  "--network proxy --hostname vault.proxy",
  "--network name=proxy,alias=shop.example.com",
  "--name shop_BANK_VAULT --network name=proxy,alias=BANK_VAULT",
])("denies a foreign name on a shared network: %s", async (flags) => {
  expect((await createService(flags)).stderr).toContain("permission to use the DNS name");
});

withDocker("denies taking a domain name from the stack's own network to a shared network", async () => {
  await asAdmin("network create -d overlay --label com.docker.stack.namespace=shop shop_private");
  const created = await createService("--name shop_mail --network name=shop_private,alias=mail.example.com");
  expect(created.exitCode, created.stderr).toBe(0);
  const update = "service update -d --network-add name=proxy,alias=mail.example.com shop_mail";
  expect((await asDeployer(update)).stderr).toContain("permission to use the DNS name mail.example.com");
  await asAdmin(update);
  expect(await asDeployer("service update -d --env-add A=1 shop_mail")).toMatchObject({ exitCode: 0 });
});
