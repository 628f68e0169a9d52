import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Cluster } from "./cluster.ts";
import { skein } from "./session.ts";

/* Tests the data and protection that `service rollback` keeps. */

let cluster: Cluster;
beforeEach(async () => {
  cluster = await Cluster.start();
  const mount = "--mount type=volume,src=old,dst=/var/lib/postgresql/data";
  await run(`create -d --no-resolve-image --name db -l com.docker.stack.namespace=shop ${mount} postgres:16`);
});
afterEach(async () => {
  await cluster.stop();
});

const run = (line: string) => skein(["service", ...line.split(/ +/)], { host: cluster.host });
const getContainer = () => cluster.world.state.serviceByName("db")?.spec.TaskTemplate.ContainerSpec;

const update = async (flags: string) =>
  expect(await run(`update --yes --no-resolve-image ${flags}`)).toMatchObject({ exitCode: 0 });
const getSpec = (name: string) => cluster.world.state.serviceByName(name)?.spec;

describe.each([
  ["--image postgres:17", "keeps its image postgres:17, because postgres:16 may be unable to read its data"],
  ["--mount-add type=volume,src=new,dst=/var/lib/postgresql/data", "keeps its data in new"],
  ["--mount-add type=volume,src=extra,dst=/extra", "keeps its data in extra"],
])("a database after %s", (change, kept) => {
  test.each(["rollback", "rollback --to 1"])("stays as it is in %s, until --yes restores it", async (command) => {
    const first = getContainer();
    await update(`${change} db`);
    const second = getContainer();
    expect(await run(`${command} db`)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(kept) });
    expect(getContainer()).toEqual(second);
    expect(await run(`${command} --yes db`)).toMatchObject({ exitCode: 0, stderr: "" });
    expect(getContainer()).toEqual(first);
  });
});

test("gates another device of a bind volume, and keeps the device in a rollback", async () => {
  const mount = (device: string): string =>
    `type=volume,src=files,dst=/files,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=${device}`;
  await run(`create -d --no-resolve-image --name web --mount ${mount("/srv/a")} web:1`);
  const change = (device: string) => run(`update --no-resolve-image --mount-add ${mount(device)} web`);
  expect(await change("/srv/b")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("no longer points to /srv/a"),
  });
  expect(await change("/srv/a/")).toMatchObject({ exitCode: 0 });
  await update(`--image web:2 --mount-add ${mount("/srv/b")} web`);
  expect((await run("rollback web")).stderr).toContain("keeps its data in files");
  expect(getSpec("web")?.TaskTemplate.ContainerSpec).toMatchObject({
    Image: "web:1",
    Mounts: [{ VolumeOptions: { DriverConfig: { Options: { device: "/srv/b" } } } }],
  });
});

test("restores a database's environment variables", async () => {
  await update("--env-add A=1 db");
  expect(await run("rollback db")).toMatchObject({ exitCode: 0, stderr: "" });
  expect(getContainer()?.Env ?? []).toEqual([]);
});

test("returns to the newer image of a database after a downgrade", async () => {
  await update("--image postgres:17 db");
  for (const flags of ["--yes", ""]) await run(`rollback ${flags} db`);
  expect(getContainer()?.Image).toBe("postgres:17");
});

test("restores a database whose new image has not started", async () => {
  cluster.pauseTasks();
  await update("-d --image postgres:17 db");
  expect(await run("rollback -d db")).toMatchObject({ exitCode: 0, stderr: "" });
  expect(getContainer()?.Image).toBe("postgres:16");
});

test("returns an application's code, and keeps its volume, secret, allow list, port address and standby copies", async () => {
  for (const Name of ["leaked", "fresh"])
    cluster.world.mustRun({ kind: "createSecret", spec: { Name, Labels: {}, Data: btoa(Name) } });
  const route = "-l skein.http.host=a.test -l skein.http.port=80 -p 8080:80";
  await run(
    `create -d --no-resolve-image --name web ${route} --mount src=old-files,dst=/files --secret src=leaked,target=key web:1`,
  );
  const Labels = { "skein.http.allow": "10.0.0.0/8", "skein.publish-on": "127.0.0.1", "skein.standby": "1h" };
  const labels = Object.entries(Labels)
    .map((entry) => `--label-add ${entry.join("=")}`)
    .join(" ");
  await update(
    `-d --image web:2 ${labels} --mount-add src=files,dst=/files --secret-rm leaked --secret-add src=fresh,target=key web`,
  );
  cluster.play("wait 10000");
  const { stderr } = await run("rollback -d web");
  expect(stderr.match(/^service web keeps/gm), stderr).toHaveLength(5);
  expect(getSpec("web")).toMatchObject({
    Labels,
    TaskTemplate: {
      ContainerSpec: { Image: "web:1", Mounts: [{ Source: "files" }], Secrets: [{ SecretName: "fresh" }] },
    },
  });
});
