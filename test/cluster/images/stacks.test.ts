import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { FakeDocker } from "../../../cli/image/test/fake-docker.ts";
import { skein } from "../../../cli/test/session.ts";
import { type Api, createApi } from "../../../manager/api/api.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import { mediaTypes } from "../../../model/image/image.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";
import { createConfig, PushClient, sha256 } from "./push-client.ts";

/* Users with different roles push and deploy images through a follower. The registry has only postgres:17. */

const cluster = new TestCluster();
const engine = new FakeEngine();
const registryDigest = sha256("postgres in the registry");
const apis: Api[] = [];
let follower: TestNode;
let admin: PushClient;
let shop: PushClient;
let bank: PushClient;

async function connect(caller: Caller): Promise<PushClient> {
  const log = { warn: () => undefined, error: () => undefined };
  const { node, engineSocket } = follower;
  const api = createApi({ node, engineSocket, version: "test", log, clock: realClock });
  apis.push(api);
  await api.listen(join(cluster.directory, caller.name), () => caller);
  return new PushClient(join(cluster.directory, caller.name));
}

beforeAll(async () => {
  [, follower] = (await startSwarm(cluster, 2, 0)) as [TestNode, TestNode];
  engine.replyTo = (path) =>
    decodeURIComponent(path).includes("/distribution/postgres:17/json")
      ? { status: 200, value: { Descriptor: { digest: registryDigest } } }
      : { status: 403, value: { message: "denied" } };
  await engine.listen(follower.engineSocket);
  await until("the second manager", async () => (await follower.request("GET", "/services")).status === 200);
  admin = new PushClient(follower.socket);
  shop = await connect({ name: "shop-ci", role: "deploy", stacks: ["shop"] });
  bank = await connect({ name: "bank-ci", role: "deploy", stacks: ["bank"] });
});
afterAll(async () => {
  for (const api of apis) await api.close();
  await engine.close();
  await cluster.close();
});

/** Builds a service spec. The part of the name before the underscore is the service's stack. */
function toSpec(Name: string, Image: string, container: object = {}): object {
  const Labels = Name.includes("_") ? { [stackLabel]: Name.split("_")[0] } : {};
  return {
    Name,
    Labels,
    TaskTemplate: { ContainerSpec: { Image, ...container } },
    Mode: { Replicated: { Replicas: 0 } },
  };
}

const create = (client: PushClient, ...spec: Parameters<typeof toSpec>) =>
  client.request("POST", "/services/create", toSpec(...spec));

async function update(client: PushClient, ...spec: Parameters<typeof toSpec>) {
  const { Version } = (await admin.request("GET", `/services/${spec[0]}`)).body;
  return await client.request("POST", `/services/${spec[0]}/update?version=${Version.Index}`, toSpec(...spec));
}

const getTaskTemplate = async (service: string) =>
  (await admin.request("GET", `/services/${service}`)).body.Spec.TaskTemplate;
const getImage = async (service: string): Promise<string> => (await getTaskTemplate(service)).ContainerSpec.Image;
const resolve = async (client: PushClient, name: string): Promise<string | undefined> =>
  (await client.request("GET", `/distribution/${name}/json`)).body.Descriptor?.digest;
const listDigests = async (client: PushClient): Promise<readonly string[]> =>
  (await client.list()).map(({ Digest }) => Digest);

describe("names", () => {
  test("pins a service to the digest of a pushed image, and resolves the tag again in an update", async () => {
    const first = await admin.push("docker.io/library/site", ["site 1"]);
    expect(await resolve(admin, "site%3Alatest")).toBe(first);
    await create(admin, "site", "site");
    expect(await getTaskTemplate("site")).toMatchObject({
      ContainerSpec: { Image: `site:latest@${first}` },
      Placement: { Platforms: [{ OS: "linux", Architecture: "amd64" }] },
    });
    const { Version } = (await admin.request("GET", "/services/site")).body;
    await update(admin, "site", "site");
    expect((await admin.request("GET", "/services/site")).body.Version).toEqual(Version);
    const second = await admin.push("site", ["site 2"]);
    await update(admin, "site", "site");
    expect(await getImage("site")).toBe(`site:latest@${second}`);
    expect((await admin.list()).slice(0, 2).map(({ Services }) => Services)).toEqual([["site"], ["site"]]);
  });

  test("keeps a service pinned to its image digest after the tag is removed", async () => {
    const digest = await shop.push("gone:1", ["gone"]);
    await create(shop, "shop_gone", "gone:1");
    expect((await shop.request("DELETE", "/skein/v1/images?name=gone:1")).status).toBe(409);
    expect((await shop.request("DELETE", "/skein/v1/images?name=gone:1&force=true")).body).toEqual({
      Untagged: ["gone:1"],
    });
    await update(shop, "shop_gone", "gone:1", { Env: ["A=1"] });
    expect(await getImage("shop_gone")).toBe(`gone:1@${digest}`);
  });

  test("pins a service to a digest on update, if the image was pushed after the service was created", async () => {
    await create(shop, "shop_late", "late:1");
    const digest = await shop.push("late:1", ["late"]);
    await update(shop, "shop_late", "late:1");
    expect(await getImage("shop_late")).toBe(`late:1@${digest}`);
  });

  test("computes the same digest regardless of the order of the platforms", async () => {
    await admin.uploadMissing(["amd", "arm"]);
    const Configs = [createConfig(["arm"], "arm64"), createConfig(["amd"])];
    const { body } = await admin.request("POST", "/skein/v1/images", { Name: "multi:1", Configs });
    const again = await admin.request("POST", "/skein/v1/images", { Name: "multi:2", Configs: Configs.toReversed() });
    expect(again.body.Digest).toBe(body.Digest);
    expect((await admin.request("GET", "/distribution/multi:1/json")).body).toMatchObject({
      Descriptor: { mediaType: mediaTypes.index, digest: body.Digest },
      Platforms: [{ architecture: "amd64" }, { architecture: "arm64" }],
    });
  });

  test("removes an image by a prefix of its digest, and audits the push and the removal", async () => {
    const digest = await shop.push("temp:1", ["temp"]);
    const removed = await shop.request("DELETE", `/skein/v1/images?name=${digest.slice(7, 19)}`);
    expect(removed.body).toEqual({ Untagged: ["temp:1"], Deleted: digest });
    expect((await admin.request("GET", "/skein/v1/audit")).body.slice(0, 2)).toMatchObject([
      { By: "shop-ci", Asked: "image rm temp:1" },
      { By: "shop-ci", Asked: "image push temp:1", Details: `stack shop, digest ${digest}` },
    ]);
  });

  test("completes a push with an idempotency key, and returns the same response to a retry", async () => {
    await admin.uploadMissing(["keyed"]);
    const commit = () => admin.commit("keyed:1", ["keyed"], { "idempotency-key": "0123456789abcdef" });
    const first = await commit();
    expect(await resolve(admin, "keyed:1")).toBe(first.body.Digest);
    expect(await commit()).toEqual(first);
  });
});

describe("stacks", () => {
  test.each([
    ["another stack", () => bank, "vault"],
    ["an admin", () => admin, "tools"],
  ])("hides an image that belongs to %s", async (_, getOwner, name) => {
    const digest = await getOwner().push(`${name}:1`, [name]);
    expect(await listDigests(shop)).not.toContain(digest);
    expect(await shop.listMissing([name])).toEqual([name]);
    expect((await shop.commit("copy:1", [name])).status).toBe(409);
    for (const [index, reference] of [`${name}:1`, `${name}@${digest}`].entries()) {
      expect(await resolve(shop, reference)).toBeUndefined();
      expect((await shop.request("GET", `/distribution/${reference}/json?stack=bank`)).status).toBe(403);
      expect((await shop.request("DELETE", `/skein/v1/images?name=${reference}`)).status).toBe(404);
      expect(await create(shop, `shop_${name}${index}`, reference)).toMatchObject({
        status: 201,
        body: { Warnings: null },
      });
      expect(await getImage(`shop_${name}${index}`)).toBe(reference);
    }
    expect(await listDigests(shop)).not.toContain(digest);
  });

  test("does not give a deployer access to an admin's image when the admin updates a service without changing its image", async () => {
    const digest = await admin.push("private", ["private"]);
    await create(shop, "shop_byname", "private");
    await create(shop, "shop_bydigest", `private@${digest}`);
    await update(admin, "shop_byname", "private:latest", { Env: ["A=1"] });
    await update(admin, "shop_bydigest", `private@${digest}`, { Env: ["A=1"] });
    expect(await listDigests(shop)).not.toContain(digest);
  });

  test("lets a deployer redeploy an image that an admin deployed in the stack, but does not let the deployer remove the tag", async () => {
    const digest = await admin.push("shared:1", ["shared"]);
    await create(admin, "shop_shared", "shared:1");
    await create(shop, "shop_shared2", "shared:1");
    expect(await getImage("shop_shared2")).toBe(`shared:1@${digest}`);
    expect((await shop.request("DELETE", "/skein/v1/images?name=shared:1&force=true")).status).toBe(404);
    expect(await resolve(bank, "shared:1")).toBeUndefined();
  });

  test("does not let an image pushed to one stack replace the image with the same name outside that stack", async () => {
    const pushed = await shop.push("postgres:17", ["not postgres"]);
    const both = await connect({ name: "both", role: "deploy", stacks: ["bank", "shop"] });
    expect(await resolve(shop, "postgres:17")).toBe(pushed);
    for (const client of [admin, bank, both]) expect(await resolve(client, "postgres:17")).toBe(registryDigest);
    await create(admin, "db", "postgres:17");
    await create(both, "bank_db", "postgres:17");
    expect([await getImage("db"), await getImage("bank_db")]).toEqual(["postgres:17", "postgres:17"]);
    const { status, body } = await create(admin, "shop_db", `postgres:17@${registryDigest}`);
    expect([status, body.message]).toEqual([400, expect.stringContaining(`specify postgres:17@${pushed}`)]);
    expect((await both.commit("postgres:17", ["not postgres"])).body.message).toContain("--stack");
  });

  test("keeps the tags of two stacks separate when they push the same name or the same image", async () => {
    const same = await shop.push("app:1", ["same"]);
    expect(await bank.push("theirs:1", ["same"])).toBe(same);
    const other = await bank.push("app:1", ["other"]);
    expect([await resolve(shop, "app:1"), await resolve(bank, "app:1")]).toEqual([same, other]);
    expect(JSON.stringify(await shop.list())).not.toMatch(/bank|theirs/);
    expect((await admin.request("DELETE", "/skein/v1/images?name=app:1")).body.message).toContain("stacks bank, shop");
    expect((await shop.request("DELETE", "/skein/v1/images?name=app:1")).body.Deleted).toBe(same);
    expect(await resolve(bank, "theirs:1")).toBe(same);
  });

  test("denies every image request that targets another stack", async () => {
    const client = new PushClient(join(cluster.directory, "shop-ci"), "bank");
    const replies = [
      await client.request("GET", "/skein/v1/images"),
      await client.request("POST", "/skein/v1/images/missing", {}),
      await client.upload("layer"),
      await client.commit("app:1", ["layer"]),
      await client.request("DELETE", "/skein/v1/images?name=app:1"),
    ];
    expect(replies.map(({ status }) => status)).toEqual([403, 403, 403, 403, 403]);
  });

  test("does not run an unprivileged deployer's image in an admin's privileged service without confirmation", async () => {
    const digest = await shop.push("agent:1", ["agent"]);
    const Mounts = [{ Type: "bind", Source: "/", Target: "/host" }];
    for (const image of ["agent:1", `agent:1@${digest}`]) {
      const { status, body } = await create(admin, "shop_agent", image, { Mounts });
      expect([status, body.message]).toEqual([
        403,
        expect.stringContaining(`approve this image by specifying agent@${digest}`),
      ]);
    }
    expect((await create(admin, "shop_agent", `agent@${digest}`, { Mounts })).status).toBe(201);
    await new PushClient(follower.socket, "shop").push("agent:1", ["agent"]);
    expect((await create(admin, "shop_agent2", "agent:1", { Mounts })).status).toBe(201);
  });
});

describe("uploads", () => {
  test("rejects a layer whose content does not match its diff ID, and records nothing", async () => {
    expect((await shop.upload("claimed", gzipSync("actual"))).status).toBe(400);
    expect((await shop.upload("claimed", gzipSync("claimed").subarray(0, 15))).status).toBe(400);
    expect(await shop.listMissing(["claimed", "actual"])).toEqual(["claimed", "actual"]);
  });

  test("accepts uncompressed and zstd layers, and hides a stack's unfinished push from other stacks", async () => {
    await shop.upload("plain", Buffer.from("plain"));
    await shop.upload("zstd", zstdCompressSync("zstd"));
    expect(await shop.listMissing(["plain", "zstd"])).toEqual([]);
    expect(await bank.listMissing(["plain", "zstd"])).toEqual(["plain", "zstd"]);
  });

  test("does not let clients call the internal route that records an upload", async () => {
    expect((await admin.request("POST", "/skein/v1/images/uploads", {})).status).toBe(404);
  });

  const config = createConfig(["a"]);
  test.each([
    [{ Name: "App:1", Configs: [config] }, "invalid Name"],
    [{ Name: `app@${sha256("a")}`, Configs: [config] }, "invalid Name"],
    [{ Name: "app" }, "Configs is empty"],
    [{ Name: "app", Configs: ["not json"] }, "invalid Configs[0]"],
    [{ Name: "app", Configs: [btoa("null")] }, "os must be"],
    [{ Name: "app", Configs: [config, config] }, "linux/amd64 twice"],
    [{ Name: "app", Configs: Array(9).fill(config) }, "at most 8"],
    [{ Name: "app", Configs: [createConfig(Array(129).fill("a"))] }, "1 to 128 layers"],
    [{ Name: "app", Configs: [btoa(atob(config).replace("sha256:", "../"))] }, "invalid diff ID"],
  ])("rejects an invalid push request (case %#)", async (body, message) => {
    const reply = await admin.request("POST", "/skein/v1/images", body);
    expect([reply.status, reply.body.message]).toEqual([400, expect.stringContaining(message)]);
  });
});

test("moves the tag of a built image only when the leader accepts the deploy", async () => {
  const { directory } = cluster;
  const docker = new FakeDocker(join(directory, "docker"));
  writeFileSync(join(directory, "Dockerfile"), "FROM scratch");
  const deploy = (layer: string, volumes: readonly string[] = []): ReturnType<typeof skein> => {
    const built = { build: ".", platform: "linux/amd64", volumes, deploy: { replicas: 0 } };
    writeFileSync(join(directory, "compose.yml"), JSON.stringify({ services: { built } }));
    docker.setImage([layer]);
    const host = `unix://${join(directory, "shop-ci")}`;
    return skein(["stack", "deploy", "--detach", "shop"], { host, directory, environment: docker.environment });
  };
  const getTagged = async (): Promise<string> => `shop_built:latest@${await resolve(shop, "shop_built:latest")}`;
  expect(await deploy("first build")).toMatchObject({ exitCode: 0 });
  const first = await getImage("shop_built");
  expect(await deploy("second build", ["/srv:/srv"])).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining("Pushed"),
  });
  expect(await getTagged()).toBe(first);
  expect(await deploy("second build")).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("sent 0 of 1") });
  expect(await getTagged()).toBe(await getImage("shop_built"));
  expect(await getTagged()).not.toBe(first);
});
