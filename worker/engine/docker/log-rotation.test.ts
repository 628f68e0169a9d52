import { expect, test } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { LogRotation } from "./log-rotation.ts";

function createRotation(defaults: object | Error) {
  const probes: string[] = [];
  const call = async ({ method = "GET", path }) => {
    if (method === "POST") probes.push(path);
    if (method === "POST" && defaults instanceof Error) throw defaults;
    return { HostConfig: { LogConfig: { Config: defaults } } };
  };
  const rotation = new LogRotation({ call });
  const apply = async (info: object, LogDriver?: object) =>
    (await rotation.apply({ spec: { ContainerSpec: { Image: "app" }, LogDriver } }, info)).spec.LogDriver;
  return { apply, probes, rotation };
}

const jsonFile = { logDriver: "json-file" };
const rotated = { Name: "json-file", Options: { "max-size": "10m", "max-file": "3" } };

test("adds rotation to json-file, and probes once for each start of the engine", async () => {
  const { apply, probes } = createRotation({});
  expect(await Promise.all([apply(jsonFile), apply(jsonFile)])).toEqual([rotated, rotated]);
  expect(probes).toHaveLength(1);
  expect(await apply({ logDriver: "journald" }, { Name: "json-file" })).toEqual(rotated);
  expect(probes).toHaveLength(2);
});

test("does not probe for a container if the defaults were loaded in advance", async () => {
  const { apply, probes, rotation } = createRotation({});
  await rotation.findDefaults({ ContainerSpec: { Image: "app" } }, jsonFile);
  expect(probes).toHaveLength(1);
  expect(await apply(jsonFile)).toEqual(rotated);
  expect(probes).toHaveLength(1);
});

test("keeps the settings of the service and of the engine", async () => {
  const own = { Options: { "max-size": "1g" } };
  expect(await createRotation({}).apply(jsonFile, own)).toBe(own);
  expect(await createRotation({}).apply({ logDriver: "journald" })).toBeUndefined();
  expect(await createRotation({ "max-size": "1m" }).apply(jsonFile)).toBeUndefined();
  expect((await createRotation({ "max-file": "9" }).apply(jsonFile)).Options["max-file"]).toBe("9");
});

test("adds rotation when the engine rejects the probe", async () => {
  expect(await createRotation(new EngineError("refused", "denied by a plugin")).apply(jsonFile)).toEqual(rotated);
});
