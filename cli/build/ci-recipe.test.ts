import { cpSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { mediaTypes } from "../../model/image/image.ts";
import { setUpImageTest } from "../image/test/setup.ts";

test("the workflow of the shop passes --dry-run --strict for a code change", async () => {
  const { directory, cluster, docker, store, run } = await setUpImageTest();
  cpSync(join(import.meta.dirname, "../../deploy/examples/shop"), directory, { recursive: true });
  cluster.enableProxy();
  cluster.world.mustRun({
    kind: "addBackupTarget",
    id: "offsite",
    target: { url: "/backups", key: "key", credentials: {} },
  });
  const workflow = readFileSync(join(directory, ".github/workflows/deploy.yml"), "utf8");
  const command = /stack deploy .*/.exec(workflow)?.[0].split(" ") ?? [];
  const environment = { DB_PASSWORD: "hunter2", SHOP_HOST: "shop.test" };
  const deploy = (...flags: readonly string[]) => run([...command, "--resolve-image=never", ...flags], { environment });
  expect(await deploy("--detach")).toMatchObject({ exitCode: 0 });
  await expect.poll(() => cluster.world.state.serviceByName("shop_web"), { timeout: 30_000 }).toBeDefined();
  // The fake store does not report the pushed image to the managers.
  const image = { stack: "shop", digest: store.images[0]?.Digest ?? "" };
  const content = { mediaType: mediaTypes.manifest, blobs: [], platforms: [] };
  cluster.world.mustRun({ kind: "stageImage", ...image, content, seeds: [] });
  cluster.world.mustRun({ kind: "tagImage", ...image, name: "shop_web:latest" });

  docker.setImage(["base", "v2"]);
  const stdout = expect.stringMatching(/^restart service shop_web: image /m);
  expect(await deploy("--dry-run", "--strict")).toEqual({ exitCode: 0, stdout, stderr: "" });
});

test("the workflow of the shop deploys and removes a preview without production's password", async () => {
  const { directory, cluster, run } = await setUpImageTest();
  cpSync(join(import.meta.dirname, "../../deploy/examples/shop"), directory, { recursive: true });
  cluster.enableProxy();
  cluster.callAs({ name: "previews", role: "deploy", stacks: ["shop--*"] });
  const workflow = readFileSync(join(directory, ".github/workflows/deploy.yml"), "utf8");
  const environment = { PREVIEW_DB_PASSWORD: "preview", SHOP_HOST: "shop.test", SHOP_TLS: "internal" };
  const runStep = (pattern: RegExp, ...flags: readonly string[]) => {
    const line = pattern.exec(workflow)?.[0].replaceAll('"', "").replace("$PREVIEW", "pr42") ?? "";
    return run([...line.split(" "), ...flags], { environment });
  };
  const { exitCode, stdout, stderr } = await runStep(
    /stack deploy --preview .* shop/,
    "--resolve-image=never",
    "--detach",
  );
  expect(exitCode, stderr).toBe(0);
  expect(stdout).toMatch(/^Preview shop--pr42 expires in .*: https:\/\/pr42.preview.shop.test\n$/m);
  expect([...cluster.world.state.secrets()].map(({ spec }) => spec.Data)).toEqual([btoa("preview")]);
  expect((await runStep(/stack rm .*/)).stdout).toContain("Removing preview shop--pr42");
  expect([...cluster.world.state.services()]).toEqual([]);
});

test("the shop and its previews deploy with production's password in an external secret", async () => {
  const { directory, cluster, run } = await setUpImageTest();
  cpSync(join(import.meta.dirname, "../../deploy/examples/shop"), directory, { recursive: true });
  const file = join(directory, "compose.yml");
  const external = "db_password: { external: true, name: shop_password }";
  writeFileSync(file, readFileSync(file, "utf8").replace("db_password:\n    environment: DB_PASSWORD", external));
  writeFileSync(join(directory, "password"), "hunter2");
  cluster.enableProxy();
  cluster.world.mustRun({
    kind: "addBackupTarget",
    id: "offsite",
    target: { url: "/backups", key: "key", credentials: {} },
  });
  await run("secret create --label skein.stack=shop shop_password password".split(" "));
  const environment = { PREVIEW_DB_PASSWORD: "preview", SHOP_HOST: "shop.test", SHOP_TLS: "internal" };
  for (const [scope, target] of [
    ["shop", "shop"],
    ["shop--*", "--preview pr42 shop"],
  ] as const) {
    cluster.callAs({ name: "ci", role: "deploy", stacks: [scope] });
    const { exitCode, stderr } = await run(`stack deploy --resolve-image=never --detach ${target}`.split(" "), {
      environment,
    });
    expect(exitCode, stderr).toBe(0);
  }
});

test("a deploy of the shop without the file of its members changes nothing, even in a script", async () => {
  const { directory, cluster, run } = await setUpImageTest();
  cpSync(join(import.meta.dirname, "../../deploy/examples/shop"), directory, { recursive: true });
  renameSync(join(directory, "compose.members.yml"), join(directory, "compose.override.yml"));
  // The in-memory cluster runs no checks, so a dependent service would never be created.
  writeFileSync(
    join(directory, "web.yml"),
    "services: { web: { depends_on: !reset [] }, db: { depends_on: !reset [] } }",
  );
  cluster.enableProxy();
  cluster.world.mustRun({
    kind: "addBackupTarget",
    id: "offsite",
    target: { url: "/backups", key: "key", credentials: {} },
  });
  const deploy = (flags: string, more = {}) =>
    run(`stack deploy --resolve-image=never --detach ${flags}`.split(" "), {
      environment: { DB_PASSWORD: "hunter2", SHOP_HOST: "shop.test", ...more },
    });
  expect(await deploy("-c compose.yml -c compose.override.yml -c web.yml")).toMatchObject({ exitCode: 0 });
  await expect.poll(() => cluster.world.state.serviceByName("ha-shop_web"), { timeout: 30_000 }).toBeDefined();

  expect(await deploy("-c compose.yml")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("host shop.test is in use outside stack shop"),
  });
  expect(cluster.world.state.serviceByName("shop_db")).toBeUndefined();
  expect(await deploy("-c compose.yml --strict", { STACK: "ha-shop" })).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("no longer mounts ha-shop_db-{1..3}, and starts on the empty or older data"),
  });
});
