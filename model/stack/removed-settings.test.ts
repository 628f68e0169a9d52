import { expect, test } from "vitest";
import { listRemovedSettings } from "./removed-settings.ts";

test("lists removed settings, but not changed settings or a renamed route", () => {
  const route = (prefix: string) => ({
    [`${prefix}.host`]: "a.test",
    [`${prefix}.path`]: "/api",
    [`${prefix}.port`]: "80",
  });
  const others = (value: string) => ({
    "skein.backup.to": value,
    "skein.standby": value,
    "skein.release.command": value,
  });
  const before = { ...route("skein.http"), ...others("1m") };
  expect(listRemovedSettings(before, {})).toEqual([
    "route a.test/api",
    "own backup target",
    "standby copies",
    "release command",
  ]);
  expect(listRemovedSettings(before, { ...route("skein.http.api"), ...others("2m") })).toEqual([]);
});

test("names no standby copies if they were turned off", () => {
  expect(listRemovedSettings({ "skein.standby": "off" }, {})).toEqual([]);
});
