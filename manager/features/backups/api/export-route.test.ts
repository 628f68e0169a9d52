import { expect, test } from "vitest";
import type { BackupPart, StoredBackup } from "../../../../model/backup/stored-backup.ts";
import type { Caller } from "../../../../model/cluster/access.ts";
import { Simulation } from "../control/test/simulation.ts";
import { selectPart } from "./export-route.ts";

const snapshot = { id: "0123abcd", tags: [] };
const toBackup = (...parts: readonly Omit<BackupPart, "snapshot">[]): StoredBackup => ({
  ...{ id: "b1", clusterId: "c", slot: 1, time: 0 },
  parts: parts.map((part) => ({ ...part, snapshot })),
});
const backup = toBackup({ volume: "site", path: "/www" }, { volume: "media", path: "/www/my_media" });

test.each([
  ["/www/my", "site", "my"],
  ["/www/my media", "media", ""],
  ["/www/my media/a b.png", "media", "a b.png"],
  ["/www//my media/../index.html", "site", "index.html"],
  ["/themes/dark/", "site", "content/themes/dark"],
])("finds %s in the volume %s at %j", (requested, volume, path) => {
  const mount = {
    Type: "volume",
    Source: "site",
    Target: "/themes",
    VolumeOptions: { Subpath: "content/themes" },
  } as const;
  expect(selectPart(backup, requested, [mount])).toMatchObject({ part: { volume }, path });
});

test.each([undefined, "/www/../etc/passwd", "/wwwroot"])(
  "names the backed up directories if the path is %s",
  (path) => {
    expect(() => selectPart(backup, path, [])).toThrow("contains /www, /www/my_media");
  },
);

test("exports a directory that contains another volume only if the caller accepts that it is missing", () => {
  expect(() => selectPart(backup, "/www/", [])).toThrow("would lack the volumes at /www/my_media");
  expect(selectPart(backup, "/www/", [], true)).toMatchObject({ part: { volume: "site" }, path: "" });
});

test("selects a dump only without a path", () => {
  expect(selectPart(toBackup({}), undefined, [])).toEqual({ part: { snapshot } });
  expect(() => selectPart(toBackup({}), "/data", [])).toThrow("omit the path");
});

test.each([
  [["shop"], "stacks/shop", "shop_data", undefined],
  [["shop"], "stacks/bank", "bank_data", "not in the granted stacks"],
  [["shop"], "stacks/shop", "bank_data", "volume bank_data"],
  [undefined, "stacks/shop", "/etc/letsencrypt", "host path"],
])("checks an export by a deployer of %j from %s with %s", (stacks, repository, volume, error) => {
  const caller: Caller = { name: "ci", role: "deploy", ...(stacks && { stacks }) };
  const command = { kind: "exportBackup", id: "offsite", service: "shop_db", backupId: "b1" } as const;
  const run = (): unknown => new Simulation().run({ ...command, repository, volumes: [volume], caller });
  if (error === undefined) expect(run).not.toThrow();
  else expect(run).toThrow(error);
});
