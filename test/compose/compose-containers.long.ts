import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import { buildDemoImages } from "../../deploy/images/build.ts";
import { installDockerCompose } from "../../deploy/setup/conda-programs.ts";
import { engine, lab, skein, splitLines } from "../e2e/harness/cluster.ts";

/* Compares the containers that Skein and Docker Compose create from one file on the same engine. */

type Fields = Readonly<Record<string, unknown>>;
type Tool = "skein" | "compose";

const text = readFileSync(new URL("containers.yml", import.meta.url), "utf8");
const { services } = parse(text, { merge: true }) as { readonly services: Readonly<Record<string, Fields>> }; // A compose file.
const ports: Readonly<Record<Tool, number>> = { skein: 8001, compose: 8002 };
const directory = mkdtempSync(`${tmpdir()}/skein-compose-project-`);

async function runOnHost(host: string, ...argv: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await lab.exec(host, argv);
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

beforeAll(async () => {
  const dockerCompose = await installDockerCompose();
  const file = `${directory}/compose.yml`;
  writeFileSync(file, text);
  writeFileSync(`${directory}/app.env`, 'QUOTED="a b" # comment\n', { mode: 0o444 });
  await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers: 1, workers: 0, agents: true, images });
  await engine("m1", "commit", await engine("m1", "create", "--entrypoint=false", "busybox"), "with-entrypoint");
  const engineHost = `DOCKER_HOST=unix://${lab.host("m1").engineSocket}`;
  await runOnHost(
    "m1",
    "env",
    `PORT=${ports.compose}`,
    engineHost,
    dockerCompose,
    "-p",
    "compose",
    "-f",
    file,
    "up",
    "-d",
    "--pull=never",
  );
  await runOnHost(
    "m1",
    "env",
    `PORT=${ports.skein}`,
    "skein",
    "stack",
    "deploy",
    "--resolve-image=never",
    "--timeout=2m",
    "-c",
    file,
    "skein",
  );
});
afterAll(async () => {
  await lab.down();
  rmSync(directory, { recursive: true });
});

function findContainers(tool: Tool, key: string): Promise<string> {
  const label = tool === "skein" ? `com.docker.swarm.service.name=skein_${key}` : `com.docker.compose.service=${key}`;
  return engine("m1", "ps", "-aq", "-f", `label=${label}`);
}

interface Container {
  readonly Id: string;
  readonly Config: Fields & { readonly Env: readonly string[]; readonly Labels: Fields };
  readonly HostConfig: Fields & {
    readonly NanoCpus: number;
    readonly CpuQuota: number;
    readonly Dns: readonly string[] | null;
    readonly DnsOptions: readonly string[] | null;
  };
}

/** The tools express these settings differently, so the tests below compare their effect instead. */
const comparedByEffect =
  /^(Binds|Mounts|Tmpfs|Volumes|Cap(Add|Drop)|SecurityOpt|Ulimits|NetworkMode|Links|ExposedPorts|PortBindings|RestartPolicy)$/;

/** Returns every field of the container's configuration that is set. */
async function describeSettings(tool: Tool, key: string): Promise<Fields> {
  const json = await engine("m1", "inspect", "-f", "{{json .}}", await findContainers(tool, key));
  const { Id, Config, HostConfig } = JSON.parse(json) as Container; // The engine's ContainerInspect response.
  const { NanoCpus, CpuQuota, CpuPeriod, Dns, ...host } = HostConfig;
  const { AttachStdout: _stdout, AttachStderr: _stderr, ...config } = Config;
  const fields = {
    ...config,
    ...host,
    Image: String(Config["Image"]).replace(/:latest$/, ""),
    Hostname: Config["Hostname"] === Id.slice(0, 12) ? "" : Config["Hostname"],
    Env: Config.Env.toSorted(),
    Labels: Object.entries(Config.Labels).filter(([name]) => !/^(com\.docker|skein)\./.test(name)),
    cpus: NanoCpus / 1e9 || CpuQuota / Number(CpuPeriod),
    // On an overlay network, Skein's own resolver and its three options come first.
    Dns: Dns?.slice(tool === "skein" ? 1 : 0),
    DnsOptions: HostConfig.DnsOptions?.slice(tool === "skein" ? 3 : 0),
  };
  const isSet = (value: unknown): boolean => Boolean(value) && !["[]", "{}"].includes(JSON.stringify(value));
  return Object.fromEntries(
    Object.entries(fields).filter(([name, value]) => isSet(value) && !comparedByEffect.test(name)),
  );
}

const runInContainer = async (tool: Tool, key: string, script: string): Promise<string> =>
  engine("m1", "exec", await findContainers(tool, key), "sh", "-c", script);

const probe = `id; pwd; grep -E '^(Cap|NoNewPrivs|Seccomp:)' /proc/self/status; cat /proc/self/limits
awk '$2 ~ "^/(mnt/|dev/shm)" { print $2, $3, $4 }' /proc/mounts | sort
for path in /mnt/* /files/* /run/secrets/*; do [ ! -e $path ] || stat -c '%n %F %a %u %g' $path; [ ! -f $path ] || cat $path; done
ls /sys/class/net | grep -E '^(lo|eth0|docker0)$'`;

test.each(Object.keys(services))("configures the container of %s like Docker Compose", async (key) => {
  // The reference lists the default log rotation as a deliberate difference.
  const rotation = { LogConfig: { Type: "json-file", Config: { "max-file": "3", "max-size": "10m" } } };
  const expected = {
    ...(await describeSettings("compose", key)),
    ...(services[key]?.["logging"] === undefined && rotation),
  };
  expect(await describeSettings("skein", key)).toEqual(expected);
});

test.each(Object.keys(services).filter((key) => key !== "once"))(
  "gives %s the same privileges, limits and mounts",
  async (key) => {
    expect(await runInContainer("skein", key, probe)).toBe(await runInContainer("compose", key, probe));
  },
);

test.each(["compose", "skein"] as const)(
  "%s resolves every name of a service, and publishes its port",
  async (tool) => {
    for (const name of ["process", "named_process", "host1", "linked", "other"])
      expect(await runInContainer(tool, "client", `nslookup -type=a ${name}.`)).toMatch(/Name:.*\nAddress/);
    const url = `http://${lab.host("m1").address}:${ports[tool]}/`;
    expect(await runOnHost("client", "curl", "-sSm20", "--noproxy", "*", url)).toBe("served");
  },
);

test('both tools run a service with restart: "no" once', async () => {
  expect(
    await engine("m1", "inspect", "-f", "{{.State.Status}} {{.RestartCount}}", await findContainers("compose", "once")),
  ).toBe("exited 0");
  expect(splitLines(await skein("m1", "service", "ps", "-q", "skein_once"))).toHaveLength(1);
});

test("the file has every supported service key that configures a container", () => {
  const reference = readFileSync(new URL("../../docs/reference/compose.md", import.meta.url), "utf8");
  const rows = /## Services\n(.*?)\n## /s.exec(reference)?.[1]?.match(/^\|[^|]*(?=\| supported)/gm) ?? [];
  const supported = rows.join().match(/(?<=`)\w+(?=`)/g) ?? [];
  const used = new Set(Object.values(services).flatMap((service) => Object.keys(service)));
  // compose-files.long.ts covers these keys. A lab has no GPU, one platform, and may lack some capabilities.
  expect(supported.filter((key) => !used.has(key)).sort()).toEqual([
    "build",
    "extends",
    "gpus",
    "platform",
    "privileged",
    "profiles",
  ]);
});
