import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { listClusterCertificates } from "../../manager/features/ingress/acme/required.ts";
import type { Caller } from "../../model/cluster/access.ts";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

let cluster: Cluster;
let directory: string;

const run = (line: string) => skein(line.split(" "), { host: cluster.host, directory });
const deploy = (flags: string) => run(`stack deploy --resolve-image=never ${flags}`.trim());
const write = (name: string, text: string) => writeFileSync(join(directory, name), text);
const getSpec = (name: string) => cluster.world.state.serviceByName(name)?.spec;
const getPreview = (stack = "shop--pr42") => cluster.world.state.stack(stack)?.preview;
const pipeline: Caller = { name: "pr", role: "deploy", stacks: ["shop--*"] };
const dayMs = 86_400_000;
const ownSecret = "secrets: { key: { file: preview.key } }";

/** `web` holds further keys of the service, and `rest` further top-level keys. */
function writePreviewFile(web = "", rest = ownSecret): void {
  const route = web.includes("x-skein") ? "" : `x-skein: { http: { host: "\${SKEIN_PREVIEW}.preview.example.com" } },`;
  write("compose.preview.yml", `services: { web: { ${route} ${web} } }\n${rest}`);
}

beforeEach(async () => {
  cluster = await Cluster.start();
  cluster.enableProxy();
  directory = mkdtempSync(join(tmpdir(), "skein-preview-"));
  write("production.key", "production");
  write("preview.key", "preview");
  write(
    "compose.yml",
    `name: shop
services:
  web: { image: "web:1", secrets: [key], x-skein: { http: { host: shop.example.com, port: 80, tls: "off" } } }
  db: { image: "db:1", volumes: ["data:/data"], x-skein: { standby: 30s } }
  invoices: { image: "web:1", deploy: { mode: replicated-job }, x-skein: { schedule: "@daily" } }
volumes: { data: {} }
secrets: { key: { file: production.key } }`,
  );
  writePreviewFile();
  expect(await deploy("")).toMatchObject({ exitCode: 0 });
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

test("deploys a preview without standby copies or active schedules, and lists it under its parent", async () => {
  const production = ["shop_web", "shop_db", "shop_invoices"].map(getSpec);
  const { exitCode, stdout, stderr } = await deploy("--preview pr42");
  expect(exitCode, stderr).toBe(0);
  expect(stdout).toMatch(/^Preview shop--pr42 expires in .+: http:\/\/pr42.preview.example.com$/m);
  expect(stdout).toMatch(/^shop--pr42_invoices .* suspended/m);
  expect(getPreview()?.lifetimeMs).toBe(3 * dayMs);
  expect(getSpec("shop--pr42_db")?.Labels).not.toHaveProperty(["skein.standby"]);
  expect(getSpec("shop--pr42_invoices")?.Labels["skein.schedule.suspend"]).toBe("true");
  expect(["shop_web", "shop_db", "shop_invoices"].map(getSpec)).toEqual(production);
  write("other.yml", "services: { app: { image: app } }");
  await deploy("-c other.yml shop--old");
  const rows = (await run("stack ls")).stdout.trim().split("\n");
  expect(rows.map((row) => row.trim().split(/ {3,}/))).toEqual([
    ["NAME", "SERVICES", "PREVIEW OF", "EXPIRES", "URL"],
    ["shop", "3"],
    ["shop--pr42", "3", "shop", expect.stringMatching(/^in /), "http://pr42.preview.example.com"],
    ["shop--old", "1"],
  ]);
});

test("renews a preview with each accepted deploy, and keeps its lifetime", async () => {
  await deploy("--preview pr42 --expires 7d shop");
  const first = getPreview();
  cluster.play("wait 3600000");
  await deploy("--preview pr42 --dry-run");
  writePreviewFile("ports: ['8080:80']");
  expect((await deploy("--preview pr42")).exitCode).toBe(1);
  expect(getPreview()).toEqual(first);
  writePreviewFile();
  const { now } = cluster.world;
  expect((await deploy("--preview pr42")).stdout).toContain("is unchanged");
  expect(getPreview()?.expiresAt).toBeGreaterThanOrEqual(now + 7 * dayMs);
});

test("removes a preview with one command", async () => {
  await deploy("--preview pr42");
  expect(await run("stack rm shop--pr42")).toMatchObject({
    exitCode: 0,
    stdout: "Removing preview shop--pr42 with its volumes and images\n",
  });
  expect((await run("stack ls")).stdout).toBe("NAME      SERVICES\nshop      3\n");
  expect([...cluster.world.state.secrets()].map(({ spec }) => spec.Name)).toEqual(["shop_key"]);
});

test("names the previews that count toward the limit although their deploy was rejected", async () => {
  writePreviewFile('ports: ["8080:80"]');
  expect((await deploy("--preview pr0")).exitCode).toBe(1);
  for (let number = 1; number < 50; number += 1)
    cluster.world.mustRun({ kind: "reservePreview", id: `shop--pr${number}`, options: {} });
  writePreviewFile();
  expect((await deploy("--preview new")).stderr).toMatch(/limit of 50 previews.* not been deployed: shop--pr0 /);
  await run("stack rm shop--pr0");
  expect((await deploy("--preview new")).exitCode).toBe(0);
});

test("lists a preview whose services have been removed, because its data remains", async () => {
  await deploy("--preview pr42");
  await run("service rm shop--pr42_web shop--pr42_db shop--pr42_invoices");
  expect((await run("stack ls")).stdout).toMatch(/^shop--pr42 +0 +shop +in /m);
});

test("counts the certificates of all previews toward one share", async () => {
  writePreviewFile(`x-skein: { http: { host: "\${SKEIN_PREVIEW}-preview.example.com", tls: auto } }`);
  for (const name of ["pr1", "pr2"]) await deploy(`--preview ${name} --detach`);
  expect(listClusterCertificates(cluster.world.state).map(({ owner }) => owner)).toEqual(["previews", "previews"]);
});

describe("isolation", () => {
  test.each([
    ["x-skein: {}", "", "services.web: host shop.example.com lacks the preview's name: set x-skein.http.host"],
    ["x-skein: { http: { host: www.pr42.com } }", "", "host www.pr42.com lacks the preview's name"],
    [
      "x-skein: { http: { host: pr42.preview.example.com, redirect-from: www.example.com } }",
      "",
      `host www.example.com lacks the preview's name: set x-skein.http.redirect-from to "off"`,
    ],
    ["ports: ['8080:80']", "", "port 8080 is fixed"],
    ["volumes: ['/srv/uploads:/uploads']", "", "host path /srv/uploads is writable: mount a volume"],
    ["volumes: ['/var/run/docker.sock:/docker.sock:ro']", "", "host path /var/run/docker.sock gives access"],
    ["volumes: ['/var/lib/docker/volumes:/all:ro']", "", "host path /var/lib/docker/volumes gives access"],
    ["privileged: true", "", "skein.privileged gives access to the node"],
    ["", "volumes: { data: { name: shop_data } }", "services.db: volume shop_data is external or has a fixed name"],
    ["", "volumes: { data: { external: true } }", "volume data is external"],
    [
      "volumes: ['nas:/nas']",
      "volumes: { nas: { driver_opts: { type: nfs, device: ':/data' } } }",
      "keeps its data outside the preview",
    ],
    ["", "secrets: { key: !override { external: true, name: shop_key } }", "secret shop_key is not the preview's own"],
    [
      "",
      "networks: { default: { ipam: { config: [{ subnet: 10.177.4.0/24 }] } } }",
      "10.177.4.0/24: under networks, set",
    ],
    ["", "secrets: { key: { name: shop_key } }", "secret shop_key has a fixed name"],
    ["", "networks: { default: { external: true, name: shop_default } }", "network shop_default is not the preview's"],
  ])("rejects the settings {%s} and {%s} even for an admin", async (web, rest, message) => {
    writePreviewFile(web, rest);
    const { exitCode, stderr } = await deploy("--preview pr42");
    expect(stderr).toContain("Change compose.preview.yml:\n");
    expect(stderr).toContain(message);
    expect(stderr).not.toContain("to share it");
    expect(exitCode).toBe(1);
    expect(getSpec("shop--pr42_db")).toBeUndefined();
  });

  test("rejects an unused production host, although it contains the preview's name", async () => {
    writePreviewFile("x-skein: { http: { host: www.example.com } }");
    cluster.callAs(pipeline);
    expect((await deploy("--preview www")).stderr).toContain('host www.example.com lacks the word "preview": set');
    expect(getSpec("shop--www_web")).toBeUndefined();
  });

  test("accepts a volume that is named after its service", async () => {
    writePreviewFile("", `${ownSecret}\nvolumes: { data: { name: "{{.Service.Name}}-{{.Task.Slot}}" } }`);
    const { exitCode, stderr } = await deploy("--dry-run --preview pr42");
    expect(exitCode, stderr).toBe(0);
  });

  test("accepts the edits that its errors name", async () => {
    const route = `x-skein: { http: { host: "\${SKEIN_PREVIEW}.previews.example.com", port: 80, tls: "off" } }`;
    write(
      "compose.yml",
      `services:
  web: { image: web, ports: ["8080:80"], privileged: true, secrets: [key], volumes: ["data:/data", "/srv:/srv"], ${route} }
volumes: { data: { external: true } }
networks: { default: { name: fixed, ipam: { config: [{ subnet: 10.177.4.0/24 }] } } }
secrets: { key: { file: preview.key, name: fixed } }`,
    );
    write(
      "compose.preview.yml",
      `services:
  web: { ports: !override [80], privileged: !reset null, volumes: ["/srv:/srv:ro"] }
volumes: { data: !override {} }
networks: { default: { name: !reset null, ipam: !reset null } }
secrets: { key: { name: !reset null } }`,
    );
    const { exitCode, stderr } = await deploy("--preview pr42 shop");
    expect(exitCode, stderr).toBe(0);
  });

  test.each([
    ["5432:5432", '"ports: !reset []"\n', "!reset []"],
    ["127.0.0.1:8080:80", '"ports: !reset []"\n', "!reset []"],
    ["5432", '"127.0.0.1::5432"', '!override ["127.0.0.1::5432"]'],
  ])("accepts the edit that the error for the port %s names", async (port, advice, edit) => {
    write("compose.yml", `services: { web: { image: web, ports: ["${port}"] } }`);
    write("compose.preview.yml", "services: {}");
    expect((await deploy("--preview pr42 shop")).stderr).toContain(advice);
    write("compose.preview.yml", `services: { web: { ports: ${edit} } }`);
    const { exitCode, stderr } = await deploy("--preview pr42 shop");
    expect(exitCode, stderr).toBe(0);
  });

  test("rejects a preview whose name is part of a production host", async () => {
    const route = 'x-skein: { http: { host: docs.preview.example.com, port: 80, tls: "off" } }';
    write("docs.yml", `services: { web: { image: web, ${route} } }`);
    expect((await deploy("-c docs.yml docs")).exitCode).toBe(0);
    expect((await deploy("--preview docs")).stderr).toContain("host docs.preview.example.com belongs to another stack");
  });

  test.each([
    ["--mount-add type=volume,src=shop_data,dst=/data", "volume shop_data is external"],
    ["--secret-add shop_key", "secret shop_key is not the preview's own"],
    ["--publish-add 8080:80", "port 8080 is fixed"],
    [
      "--label-add com.docker.stack.namespace=blog --label-rm skein.http.host --label-rm skein.http.port --label-rm skein.http.tls",
      "cannot be moved into or out of a preview",
    ],
  ])("rejects a later service update with %s", async (flags, message) => {
    await deploy("--preview pr42");
    expect((await run(`service update --detach ${flags} shop--pr42_web`)).stderr).toContain(message);
  });

  test("rejects a later network with a fixed subnet", async () => {
    await deploy("--preview pr42");
    cluster.callAs(pipeline);
    const label = "--label com.docker.stack.namespace=shop--pr42";
    const { stderr } = await run(`network create --driver overlay --subnet 10.177.4.0/24 ${label} shop--pr42_back`);
    expect(stderr).toContain("a preview cannot have a fixed subnet");
  });

  test("lets production ask for the subnet that a preview was given", async () => {
    await deploy("--preview pr42");
    const subnet = cluster.world.state.networkByName("shop--pr42_default")?.subnet;
    write(
      "blog.yml",
      `services: { web: { image: web } }\nnetworks: { default: { ipam: { config: [{ subnet: ${subnet} }] } } }`,
    );
    const { exitCode, stderr } = await deploy("-c blog.yml blog");
    expect(exitCode, stderr).toBe(0);
    expect((await run(`network create --driver overlay --subnet ${subnet} third`)).stderr).toContain("Pool overlaps");
  });

  test.each(["web", "new"])("gives the host of a preview to the service %s of its parent stack", async (name) => {
    await deploy("--preview pr42");
    const route = 'x-skein: { http: { host: pr42.preview.example.com, port: 80, tls: "off" } }';
    write("next.yml", `services: { ${name}: { image: web, ${route} } }`);
    expect((await deploy("-c next.yml blog")).stderr).toContain("is in use");
    await deploy("--dry-run -c compose.yml -c next.yml");
    expect(getSpec("shop--pr42_web")).toBeDefined();
    const { exitCode, stdout, stderr } = await deploy("-c compose.yml -c next.yml");
    expect(exitCode, stderr).toBe(0);
    expect(stdout + stderr).toContain("the preview's service shop--pr42_web is removed");
    expect([getSpec("shop--pr42_web"), getSpec("shop--pr42_db")?.Name]).toEqual([undefined, "shop--pr42_db"]);
  });

  test("rejects standby copies, schedules and backups after the deploy", async () => {
    await deploy("--preview pr42");
    for (const change of ["skein.standby=30s shop--pr42_db", "skein.schedule.suspend=false shop--pr42_invoices"])
      expect((await run(`service update --detach --label-add ${change}`)).stderr).toContain("a preview has no backups");
    expect((await run("backup run shop--pr42_db")).stderr).toContain("previews have no backups");
    expect((await run("backup restore --dry-run shop--pr42_db")).stderr).toContain("belongs to a preview");
  });

  test("lets previews use a secret that is shared with them, and keeps that secret", async () => {
    await run("secret create --label skein.stack=shop--* sandbox preview.key");
    writePreviewFile("", "secrets: { key: !override { external: true, name: sandbox } }");
    cluster.callAs(pipeline);
    expect(await deploy("--preview pr42")).toMatchObject({ exitCode: 0 });
    await run("stack rm shop--pr42");
    expect([...cluster.world.state.secrets()].map(({ spec }) => spec.Name)).toContain("sandbox");
  });

  test("schedules production on the nodes of a preview that has an anti-affinity rule against it", async () => {
    await run("service scale shop_web=0");
    writePreviewFile("deploy: { mode: global, labels: { skein.affinity: service!=shop_web } }");
    expect(await deploy("--preview pr42")).toMatchObject({ exitCode: 0 });
    await run("service scale --detach shop_web=1");
    expect((await run("service ps --filter desired-state=running --format {{.Node}} shop_web")).stdout).toMatch(/^\w/);
  });

  test("warns that a preview reserves generic resources", async () => {
    const gpu = "{ discrete_resource_spec: { kind: gpu, value: 1 } }";
    writePreviewFile(`deploy: { resources: { reservations: { generic_resources: [${gpu}] } } }`);
    expect((await deploy("--preview pr42 --detach")).stderr).toContain("shop--pr42_web reserves generic resources");
  });

  test("ignores reservations in a deploy, and rejects them in a service update", async () => {
    writePreviewFile("deploy: { resources: { reservations: { cpus: '0.5', memory: 64M }, limits: { memory: 1G } } }");
    expect(await deploy("--preview pr42")).toMatchObject({ exitCode: 0 });
    const { Reservations, Limits } = getSpec("shop--pr42_web").TaskTemplate.Resources;
    expect([Reservations?.NanoCPUs, Reservations?.MemoryBytes, Limits.MemoryBytes]).toEqual([
      undefined,
      undefined,
      2 ** 30,
    ]);
    expect((await run("service update --detach --reserve-cpu 1 shop--pr42_web")).stderr).toContain("cannot reserve");
  });

  test.each([
    ["networks: { default: { external: true, name: shop_default } }", "network shop_default is not the preview's"],
    ["networks: { default: { external: true, name: shop_missing } }", "network shop_missing is not the preview's"],
    ["volumes: { data: { name: shop_data } }", "volume shop_data is external"],
  ])("names the edit for {%s} if the caller cannot see production", async (rest, message) => {
    writePreviewFile("", rest);
    cluster.callAs(pipeline);
    expect((await deploy("--preview pr42")).stderr).toContain(message);
  });

  test("rejects an open route or port only in a preview with production's data", async () => {
    writePreviewFile("ports: [80]");
    const { stderr } = await deploy("--preview pr42 --from-backup");
    expect(stderr).toContain(
      "pr42.preview.example.com would make the data from --from-backup public: set x-skein.http.allow",
    );
    expect(stderr).toContain("port 80 would make");
    expect(await deploy("--preview pr43")).toMatchObject({ exitCode: 0 });
    writePreviewFile("x-skein: { http: { host: pr42.preview.example.com, allow: 192.0.2.1 } }");
    expect((await deploy("--preview pr42 --from-backup")).stderr).toContain("has a volume and backups in stack shop");
  });

  test("rejects a shared network only in a preview with production's data", async () => {
    await run("network create --driver overlay --label skein.stack=shop--* mail");
    writePreviewFile("networks: [mail]", `${ownSecret}\nnetworks: { mail: { external: true } }`);
    expect(await deploy("--preview pr43")).toMatchObject({ exitCode: 0 });
    expect((await deploy("--preview pr42 --from-backup")).stderr).toContain(
      "network mail would let other previews reach",
    );
  });

  test("rejects a production secret's value only if the caller has access to production", async () => {
    writePreviewFile("", "");
    expect(await deploy("--preview pr1")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("has the same value as a secret of stack shop"),
    });
    cluster.callAs(pipeline);
    expect(await deploy("--preview pr2")).toMatchObject({
      exitCode: 0,
      stderr: expect.not.stringContaining("same value"),
    });
  });
});

describe("access", () => {
  test("limits a grant for previews to the previews of its stack", async () => {
    write("other.yml", "services: { app: { image: app } }");
    await deploy("-c other.yml shop--old");
    cluster.callAs(pipeline);
    expect(await deploy("--preview pr42 --dry-run")).toMatchObject({ exitCode: 0 });
    expect(getPreview()).toBeUndefined();
    expect(await deploy("--preview pr42")).toMatchObject({ exitCode: 0 });
    expect((await run("stack ls --format {{.Name}}")).stdout).toBe("shop--pr42\n");
    for (const stack of ["shop", "shop--old", "shop--new"])
      expect((await deploy(`-c other.yml ${stack}`)).stderr).toContain(`lacks permission to deploy stack ${stack}`);
    expect((await deploy("-c other.yml shop")).stderr).toContain("add --preview NAME");
    expect((await deploy("--preview pr42 blog")).stderr).toContain("lacks permission to deploy previews of stack blog");
    expect((await deploy("--preview pr43 --from-backup")).stderr).toContain("lacks access to stack shop");
    expect((await run("service inspect shop_web")).exitCode).toBe(1);
    expect((await run("stack rm shop--old")).stderr).toContain("Nothing found");
    expect((await run("stack rm shop--pr42")).stdout).toContain("Removing preview");
  });

  test.each(["shop--*", "shop"])("keeps a grant for %s from changing what previews share", async (stack) => {
    await run("secret create --label skein.stack=shop--* sandbox preview.key");
    await deploy("--preview pr1");
    cluster.callAs({ ...pipeline, stacks: [stack] });
    for (const line of ["secret rm sandbox", "secret create --label skein.stack=shop--* other preview.key"])
      expect((await run(line)).stderr).toContain("which all previews share: ask an admin");
    expect([...cluster.world.state.secrets()].map(({ spec }) => spec.Name)).toContain("sandbox");
  });

  test("advises a name that the caller can use", async () => {
    cluster.callAs(pipeline);
    expect((await run("secret create loose preview.key")).stderr).toContain("stack deploy --preview NAME");
    await deploy("--preview pr1");
    expect((await run("secret create loose preview.key")).stderr).toContain("stack deploy --preview NAME");
    const create = "network create --driver overlay";
    const label = "--label com.docker.stack.namespace=shop--new";
    expect((await run(`${create} ${label} shop--new_back`)).stderr).toContain("stack deploy --preview NAME");
    expect((await run(`${create} shop--pr1_back`)).stderr).toContain("--label com.docker.stack.namespace=shop--pr1");
    expect(await run("secret create shop--pr1_loose preview.key")).toMatchObject({ exitCode: 0 });
  });

  test("includes the previews in a grant for their parent", async () => {
    await deploy("--preview pr1");
    cluster.callAs({ name: "dev", role: "deploy", stacks: ["shop"] });
    expect(await deploy("--preview pr2")).toMatchObject({ exitCode: 0 });
    expect((await run("stack ls --format {{.Name}}")).stdout).toBe("shop\nshop--pr1\nshop--pr2\n");
  });
});

test("treats an existing stack with two dashes in its name as an ordinary stack", async () => {
  write("other.yml", "services: { app: { image: app, ports: ['8080:80'], volumes: ['/srv:/srv'] } }");
  expect(await deploy("-c other.yml shop--old")).toMatchObject({ exitCode: 0 });
  expect((await run("stack ls")).stdout).toBe("NAME        SERVICES\nshop        3\nshop--old   1\n");
  expect((await deploy("--preview old")).stderr).toContain("the name shop--old belongs to an ordinary stack");
  expect(getPreview("shop--old")).toBeUndefined();
  expect((await run("stack rm --yes shop--old")).stdout).toContain("Removing service shop--old_app\n");
});

test.each([
  ["--preview PR_42", "use lowercase letters, digits and single dashes"],
  ["--expires 1d", "--expires requires --preview"],
  ["--from-backup", "--from-backup requires --preview"],
  ["--preview pr42 --expires 400d", "must be between 1s and 365d"],
])("rejects the flags %s", async (flags, message) => {
  expect((await deploy(flags)).stderr).toContain(message);
  expect(getSpec("shop--pr42_db")).toBeUndefined();
});
