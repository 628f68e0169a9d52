import { expect, test } from "vitest";
import { formatVolume, getRequestedVolume, matchesRequest, refersToExternalStorage } from "./volume-options.ts";

const nfs = { type: "nfs", device: ":/data", o: "addr=192.0.2.7,rw,nfsvers=4" };
const volume = (options: Record<string, string>, driver = "local") => ({ driver, options });

test("accepts any existing volume for a mount without options", () => {
  const mount = { Type: "volume", Source: "data", Target: "/data" } as const;
  expect(getRequestedVolume(mount)).toBe(undefined);
  expect(getRequestedVolume({ ...mount, VolumeOptions: { Labels: { a: "b" } } })).toBe(undefined);
  expect(getRequestedVolume({ ...mount, VolumeOptions: { DriverConfig: {} } })).toBe(undefined);
  expect(getRequestedVolume({ ...mount, Type: "bind", VolumeOptions: { DriverConfig: { Options: nfs } } })).toBe(
    undefined,
  );
  expect(getRequestedVolume({ ...mount, VolumeOptions: { DriverConfig: { Options: nfs } } })).toEqual(volume(nfs, ""));
});

test.each([
  ["the same options in a different order", { o: "nfsvers=4,addr=192.0.2.7", device: ":/data", type: "nfs" }],
  ["explicit defaults and aliases", { ...nfs, o: "addr=192.0.2.7, vers=4,defaults", device: ":/data/" }],
  ["a driver without options", {}],
])("accepts an existing volume whose options match (%s)", (_, requested) => {
  expect(matchesRequest(volume(nfs), volume(requested))).toBe(true);
});

test.each([
  ["another server", nfs, { ...nfs, o: "addr=192.0.2.8,nfsvers=4" }],
  ["another directory", nfs, { ...nfs, device: ":/other" }],
  ["a read-only mount", nfs, { ...nfs, o: `${nfs.o},ro` }],
  ["a remote file system instead of a local directory", {}, nfs],
])("rejects an existing volume whose options differ (%s)", (_, has, requested) => {
  expect(matchesRequest(volume(has), volume(requested))).toBe(false);
});

test("normalizes the units of a tmpfs size", () => {
  const sized = (size: string) => volume({ type: "tmpfs", device: "tmpfs", o: `size=${size}` });
  expect(matchesRequest(sized("1m"), sized("1024k"))).toBe(true);
  expect(matchesRequest(sized("1M"), sized("1048576"))).toBe(true);
  expect(matchesRequest(sized("1m"), sized("2m"))).toBe(false);
});

test("compares a plugin volume's options only if the engine reports them", () => {
  const requested = volume({ size: "10" }, "vieux/sshfs");
  expect(matchesRequest(volume({}, "vieux/sshfs:latest"), requested)).toBe(true);
  expect(matchesRequest(volume({ size: "20" }, "vieux/sshfs:latest"), requested)).toBe(false);
  expect(matchesRequest(volume({}), requested)).toBe(false);
});

test("allows a volume to be recreated only if its data is stored elsewhere", () => {
  expect(refersToExternalStorage(volume(nfs))).toBe(true);
  expect(refersToExternalStorage(volume({ type: "none", o: "bind", device: "/srv/data" }))).toBe(true);
  expect(refersToExternalStorage(volume({}))).toBe(false);
  expect(refersToExternalStorage(volume({ o: "size=10G" }))).toBe(false);
  expect(refersToExternalStorage(volume({ device: "/dev/x" }, "other"))).toBe(false);
});

test("hides passwords when formatting a volume", () => {
  const share = { type: "cifs", device: "//nas/data", o: "username=shop,password=opensesame,rw" };
  expect(formatVolume(volume(share))).toBe("driver local, device=//nas/data, o=username=shop,password=…,rw, type=cifs");
  expect(formatVolume(volume({ apiKey: "x" }, ""))).toBe("apiKey=…");
  expect(formatVolume(volume({}))).toBe("driver local, no options");
});
