import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { getRegistryAuthHeader } from "./registry-auth.ts";

const host = "registry.example:5000";
const joe = { auth: btoa("joe:a:b") };
let directory: string;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "skein-auth-"));
  await installHelper("store", `echo '{"Username":"from-store","Secret":"s"}'`);
});
afterEach(() => rm(directory, { recursive: true }));

function installHelper(name: string, script: string): Promise<void> {
  return writeFile(join(directory, `docker-credential-${name}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
}

async function getHeader(config: object | string, variables: object = {}, image = `${host}/app`): Promise<string> {
  await writeFile(join(directory, "config.json"), typeof config === "string" ? config : JSON.stringify(config));
  return getRegistryAuthHeader(image, { DOCKER_CONFIG: directory, PATH: directory, ...variables });
}

const decode = (header: string): unknown => JSON.parse(Buffer.from(header, "base64url").toString());

test.each(["???>>>", "???>>>1", "???>>>12"])("encodes the password %s in padded base64url", async (password) => {
  const header = await getHeader({ auths: { [host]: { auth: btoa(`joe:${password}`) } } });
  expect(header).toMatch(/^([\w-]{4})*([\w-]{2}==|[\w-]{3}=)?$/);
  expect(decode(header)).toEqual({ username: "joe", password, serveraddress: host });
});

test.each([
  ["a URL as the key", { auths: { [`https://${host}/v1/`]: joe } }, { username: "joe", password: "a:b" }],
  ["an http URL as the key", { auths: { [`http://${host}`]: joe } }, { username: "joe" }],
  ["the exact key first", { auths: { [`http://${host}`]: { auth: btoa("x:y") }, [host]: joe } }, { username: "joe" }],
  ["separate fields", { auths: { [host]: { username: "joe", password: "p" } } }, { username: "joe", password: "p" }],
  ["an identity token", { auths: { [host]: { identitytoken: "t" } } }, { identitytoken: "t" }],
  ["a registry token", { auths: { [host]: { registrytoken: "t" } } }, { registrytoken: "t" }],
  ["an empty credsStore", { credsStore: "", auths: { [host]: joe } }, { username: "joe" }],
  ["a credsStore", { credsStore: "store", auths: { [host]: joe } }, { username: "from-store" }],
  ["a helper", { credsStore: "absent", credHelpers: { [host]: "store" } }, { username: "from-store" }],
  [
    "an empty helper",
    { credsStore: "store", credHelpers: { [host]: "" }, auths: { [host]: joe } },
    { username: "joe" },
  ],
])("finds credentials in a config file with %s", async (_, config, expected) => {
  expect(decode(await getHeader(config))).toMatchObject(expected);
});

test.each(["", "null", { auths: { "registry.example": joe } }])(
  "finds no registry credentials in the Docker config %j",
  async (config) => {
    expect(await getHeader(config)).toBe("e30=");
  },
);

test("finds Docker Hub's credentials under its index URL", async () => {
  const config = { auths: { "https://index.docker.io/v1/": joe } };
  expect(decode(await getHeader(config, {}, "docker.io/joe/app"))).toMatchObject({ username: "joe" });
});

test("prefers DOCKER_AUTH_CONFIG to the config file", async () => {
  const variables = { DOCKER_AUTH_CONFIG: JSON.stringify({ auths: { [host]: joe } }) };
  const config = { credsStore: "store" };
  expect(decode(await getHeader(config, variables))).toMatchObject({ username: "joe" });
  expect(decode(await getHeader(config, variables, "other.example/app"))).toMatchObject({ username: "from-store" });
});

test("falls back to the platform's default credential store", async () => {
  await installHelper("secretservice", `echo '{"Username":"<token>","Secret":"t"}'`);
  expect(decode(await getHeader({}))).toEqual({ identitytoken: "t", serveraddress: host });
  expect(await getHeader({ auths: { other: joe } })).toBe("e30=");
});

test("names the source of invalid registry credentials in the error", async () => {
  await expect(getHeader({}, { DOCKER_AUTH_CONFIG: "{" })).rejects.toThrow("DOCKER_AUTH_CONFIG is not valid JSON");
  await expect(getHeader({ auths: { [host]: { auth: btoa("joe") } } })).rejects.toThrow(`invalid auth for ${host} in`);
  await expect(getHeader({ credsStore: "absent" })).rejects.toThrow("from docker-credential-absent");
});
