import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import { docker, dockerTry, engine, eventually, lab, skein, skeinTry } from "../harness/cluster.ts";

/* Tests non-default Docker Engine settings, which the other labs do not use. */

const tempDirectory = mkdtempSync(`${tmpdir()}/skein-plugin-`);
const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));

beforeAll(async () => {
  await lab.down();
  await lab.up({ managers: 1, workers: 1, agents: true, images });
});
afterAll(async () => {
  await lab.down();
  rmSync(tempDirectory, { recursive: true });
});

/** Creates a service on the given node, and returns the CLI's warnings. */
async function create(name: string, node: string, options: string, script = "true"): Promise<string> {
  const common = `service create -d --no-resolve-image --name ${name} --constraint node.hostname==${node} ${options}`;
  const command = ["busybox", "sh", "-c", `${script}; trap exit TERM; sleep 1000 & wait`];
  const { code, stderr } = await dockerTry("m1", ...common.split(" "), ...command);
  expect(code, stderr).toBe(0);
  return stderr;
}

async function untilState(name: string, state: RegExp): Promise<void> {
  const format = ["--no-trunc", "--format", "{{.CurrentState}} {{.Error}}"];
  await eventually(`${name} ${state}`, async () => state.test(await docker("m1", "service", "ps", ...format, name)));
}

/** A plugin that is both a volume driver and a log driver. */
const pluginSource = `
const fs = require("node:fs");
const volume = ({ Name }) => ({ Name, Mountpoint: "/data/" + Name });
const methods = {
  "/VolumeDriver.Capabilities": () => ({ Capabilities: { Scope: "local" } }),
  "/VolumeDriver.Create": (call) => void fs.mkdirSync(volume(call).Mountpoint, { recursive: true }),
  "/VolumeDriver.Get": (call) => (fs.existsSync(volume(call).Mountpoint) ? { Volume: volume(call) } : { Err: "no such volume" }),
  "/VolumeDriver.Path": volume,
  "/VolumeDriver.Mount": volume,
  "/LogDriver.StartLogging": ({ File }) => void fs.createReadStream(File).on("error", () => {}).resume(),
};
require("node:http").createServer(async (request, response) => {
  const body = await require("node:stream/consumers").text(request);
  response.end(JSON.stringify(methods[request.url]?.(JSON.parse(body || "{}")) ?? {}));
}).listen("/run/docker/plugins/test.sock");
process.on("SIGTERM", () => process.exit(0));`;

/** The plugin mounts Node.js and its libraries from the host. */
async function installPlugin(name: string): Promise<void> {
  for (const directory of ["usr", "data"]) mkdirSync(`${tempDirectory}/rootfs/${directory}`, { recursive: true });
  for (const directory of ["lib", "lib64"]) symlinkSync(`usr/${directory}`, `${tempDirectory}/rootfs/${directory}`);
  writeFileSync(`${tempDirectory}/rootfs/node`, "");
  writeFileSync(`${tempDirectory}/rootfs/plugin.cjs`, pluginSource);
  const bind = (source: string, destination: string) => ({
    source,
    destination,
    type: "bind",
    options: ["rbind", "ro"],
  });
  const config = {
    entrypoint: ["/node", "/plugin.cjs"],
    propagatedMount: "/data",
    network: { type: "none" },
    interface: { socket: "test.sock", types: ["docker.volumedriver/1.0", "docker.logdriver/1.0"] },
    mounts: [bind("/usr", "/usr"), bind(process.execPath, "/node")],
  };
  writeFileSync(`${tempDirectory}/config.json`, JSON.stringify(config));
  await engine("m1", "plugin", "create", name, tempDirectory);
}

test("schedules tasks that need a managed plugin only while the plugin is enabled", async () => {
  await installPlugin("tiny");
  await create("volume", "m1", "--mount type=volume,src=data,dst=/data,volume-driver=tiny");
  await create("log", "m1", "--log-driver tiny:latest");
  for (const name of ["volume", "log"]) await untilState(name, /^Pending.*missing plugin/);
  await engine("m1", "plugin", "enable", "tiny");
  for (const name of ["volume", "log"]) await untilState(name, /^Running/);
  await docker("m1", "service", "rm", "volume", "log");
  await eventually("no containers", async () => (await engine("m1", "ps", "--all", "--quiet")) === "");
  await engine("m1", "plugin", "disable", "--force", "tiny");
  await eventually("the node to drop the plugin", async () => {
    return !(await docker("m1", "node", "inspect", "m1")).includes("tiny");
  });
});

describe("an engine with userns-remap and without the memory controller", () => {
  beforeAll(async () => {
    const host = lab.host("w1");
    const pid = (): number | undefined => findHostProcesses(readProcesses(), host).engine?.pid;
    process.kill(pid() ?? Number.NaN);
    await eventually("the engine to stop", async () => pid() === undefined);
    // These changes affect only the lab host, which has its own /etc and its own mounts. Put Docker's data directory on
    // a tmpfs, because the users of a remapped user namespace cannot access the lab's directories.
    const script = `echo daemon:500000:65536 | tee -a /etc/subuid >>/etc/subgid
      if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
        tr ' ' '\\n' </sys/fs/cgroup/cgroup.controllers | grep -vx memory | xargs >/run/controllers
        mount --bind /run/controllers /sys/fs/cgroup/cgroup.controllers
      else
        # The host's own /sys hides a copy of the machine's, whose cgroup mounts the engine would still find.
        umount --lazy /sys; umount /sys/fs/cgroup/memory; mkdir /run/cgroups; mount --rbind /sys/fs/cgroup /run/cgroups
        mount -t sysfs sysfs /sys; mount --rbind /run/cgroups /sys/fs/cgroup
      fi
      mkdir /run/remapped; mount -t tmpfs -o mode=755,size=200m tmpfs /run/remapped
      TMPDIR=/run/remapped setsid dockerd --userns-remap=daemon --data-root=/run/remapped/docker --storage-driver=vfs --group=0 \\
        --cgroup-parent=/skein-lab/${host.lab}/w1 --host=unix://${host.engineSocket} </dev/null >>${host.engineLog} 2>&1 &`;
    expect(await lab.exec("w1", ["sh", "-ec", script])).toMatchObject({ code: 0 });
    await eventually("the engine to start", () => engine("w1", "version").catch(() => undefined));
    for (const { path } of images) await engine("w1", "load", "--input", path);
  });

  test("sets the file ownership of secrets, configs and /etc/hosts as the container expects", async () => {
    writeFileSync(`${tempDirectory}/word`, "hello");
    for (const kind of ["secret", "config"]) await docker("m1", kind, "create", "word", `${tempDirectory}/word`);
    for (const name of ["one", "two"]) await docker("m1", "network", "create", "--driver", "overlay", name);
    const files = "--secret source=word,mode=0400 --config source=word,target=/word,uid=33,gid=44,mode=0400";
    const script = "echo $(cat /run/secrets/word) $(stat -c %u:%g /run/secrets/word /word /etc/hosts)";
    await create("reader", "w1", `${files} --network one --network two`, script);
    await untilState("reader", /^Running/);
    const line = await eventually(
      "the output",
      async () => (await docker("m1", "service", "logs", "--raw", "reader")) || false,
    );
    expect(line).toBe("hello 0:0 33:44 0:0");
  });

  test("reports the disabled memory controller and suggests a fix", async () => {
    await eventually("the warning", async () =>
      (await docker("m1", "info", "--format", "{{.Swarm.Warnings}}")).includes("node w1"),
    );
    expect((await dockerTry("w1", "info")).stderr).toContain("cgroup_enable=memory");
    expect(await create("limited", "w1", "--limit-memory 64M")).toMatch(/no effect on w1: .*cgroup_enable=memory/);
    await untilState("limited", /^Running/);
    expect((await skeinTry("m1", "doctor")).stdout).toContain("cgroup_enable=memory");
    const usage = await skein("m1", "top", "--format", "{{.Memory}} of {{.Limit}}", "limited");
    expect(usage).toMatch(/^[1-9][\d.]* ?[KM]i?B of (?!64)/i);
  });

  test("runs a stack that sets mem_swappiness, and warns about that setting", async () => {
    const service = { image: "busybox", command: "sleep 1000", mem_swappiness: 10 };
    const deploy = { placement: { constraints: ["node.hostname==w1"] } };
    writeFileSync(`${tempDirectory}/compose.yml`, JSON.stringify({ services: { app: { ...service, deploy } } }));
    const options = ["--detach", "--resolve-image", "never", "-c", `${tempDirectory}/compose.yml`];
    const { stderr } = await skeinTry("m1", "stack", "deploy", ...options, "swap");
    expect(stderr).toMatch(/Resources.MemorySwappiness has no effect on .*w1/);
    await untilState("swap_app", /^Running/);
  });
});
