import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { formatVolumeIgnoreLabel, omitIgnoredData } from "../../model/service/outside-data.ts";
import { type InspectResponse, toContainerStatus } from "../engine/docker/responses.ts";
import { findOutsideData } from "./outside-data.ts";

/** Creates a host with the volume "db", which container "c" (PID 7) mounts at /data. */
function createHost() {
  const root = realpathSync(mkdtempSync(join(tmpdir(), "skein-outside-")));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (path: string, text = ""): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  const setMounts = (process: string, points: readonly string[], type = "ext4"): void =>
    write(`proc/${process}/mountinfo`, points.map((point) => `9 1 8:1 / ${point} rw - ${type} /dev/sdb rw\n`).join(""));
  const find = (mounts: NonNullable<InspectResponse["Mounts"]>, containerId: string | undefined) => {
    const volume = { Type: "volume", Name: "db", Source: `${root}/db`, Destination: "/data", RW: true };
    const State = { Status: "running", Running: true, Pid: 7, ExitCode: 0, Error: "", OOMKilled: false };
    const Mounts = [volume, ...mounts];
    const engine = {
      inspect: async () => toContainerStatus({ Id: "c", Name: "c", Config: { Labels: null }, State, Mounts }),
      volume: async () => ({ driver: "local", options: {}, labels: {}, directory: volume.Source, users: [] }),
    };
    const query = { containerId, volumes: [{ name: "db", path: "/data" }], signal: new AbortController().signal };
    return findOutsideData(engine, query, `${root}/proc`);
  };
  write("db/rows");
  return { root, write, setMounts, find };
}

test("finds anonymous volumes and writable bind mounts only if they contain a file", async () => {
  const { root, write, find } = createHost();
  write("full/base/rows");
  mkdirSync(`${root}/empty/sub`, { recursive: true });
  const anonymous = { Type: "volume", Name: "a".repeat(64), Source: `${root}/full`, RW: true };
  const bind = { Type: "bind", Source: `${root}/full`, RW: true };
  const mounts = [
    { ...anonymous, Destination: "/data/db" },
    { ...anonymous, Destination: "/elsewhere" },
    { ...anonymous, Destination: "/unused", Source: `${root}/empty` },
    { ...anonymous, Destination: "/named", Name: "uploads" },
    { ...bind, Destination: "/uploads" },
    { ...bind, Destination: "/file.db", Source: `${root}/full/base/rows` },
    { ...bind, Destination: "/read-only", RW: false },
    { ...bind, Destination: "/etc/hosts" },
    { ...bind, Destination: "/etc/localtime", Source: "/etc/localtime" },
    { ...bind, Destination: "/zone", Source: "/usr/share/zoneinfo/UTC" },
    { ...bind, Destination: "/host/proc", Source: "/proc" },
  ];
  expect(await find(mounts, "c")).toEqual([
    { kind: "anonymous-volume", path: "/data/db" },
    { kind: "anonymous-volume", path: "/elsewhere" },
    { kind: "bind-mount", path: "/file.db" },
    { kind: "bind-mount", path: "/uploads" },
  ]);
});

test("finds a file system that the host has mounted inside the volume, even without a container", async () => {
  const { root, write, setMounts, find } = createHost();
  write("db/big disk/rows");
  write("db2/rows");
  setMounts("self", [`${root}/db`, `${root}/db/big\\040disk`, `${root}/db2`], "tmpfs");
  for (const containerId of ["c", undefined])
    expect(await find([], containerId)).toEqual([{ kind: "nested-mount", path: "/data/big disk" }]);
});

test("finds a file system that only the container has mounted inside the volume", async () => {
  const { root, write, setMounts, find } = createHost();
  write("proc/7/root/data/fuse/rows");
  write("proc/7/root/data/config/file");
  setMounts("7", ["/data", "/data/fuse", "/data/config"]);
  const config = { Type: "bind", Source: `${root}/db`, Destination: "/data/config", RW: false };
  expect(await find([config], "c")).toEqual([{ kind: "nested-mount", path: "/data/fuse" }]);
});

test("suggests a label that accepts the data and keeps the paths that were accepted before", () => {
  const data = ["/cache", "/cache/db", "/a,b"].map((path) => ({ kind: "bind-mount", path }) as const);
  const spec = { Labels: { "skein.volume-ignore": "/logs, /cache/" } };
  expect(omitIgnoredData(data, spec)).toEqual(data.slice(1));
  const [name = "", value = ""] = formatVolumeIgnoreLabel(data, spec).split("=");
  expect(value).toBe("/logs,/cache,/cache/db,/a%2Cb");
  expect(omitIgnoredData(data, { Labels: { [name]: value } })).toEqual([]);
});
