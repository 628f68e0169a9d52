import { afterEach, expect, test, vi } from "vitest";
import { downloadPath, listSecretPaths, readPath } from "./files.ts";

afterEach(() => vi.unstubAllGlobals());

const getTarget = (path: string) => ({
  container: "c1",
  path,
  secretPaths: Promise.resolve(["/run/secrets/key"]),
  signal: new AbortController().signal,
});

test.each(["/", "/run", "/var/run/secrets"])("does not download %s, which contains a secret", async (path) => {
  await expect(downloadPath(getTarget(path), "directory")).rejects.toThrow("contains secrets");
});

test.each([
  ["/run/secrets/key", ""],
  ["/etc/link", "/run/secrets/key"],
])("does not show %s, which is a secret", async (path, linkTarget) => {
  const headers = { "x-docker-container-path-stat": btoa(JSON.stringify({ mode: 0o444, size: 1, linkTarget })) };
  vi.stubGlobal("localStorage", { getItem: () => null });
  vi.stubGlobal("fetch", async () => new Response(null, { headers }));
  await expect(readPath(getTarget(path))).rejects.toThrow("can contain a secret");
});

test("treats a templated or unreadable config as a secret, if the task has a secret", async () => {
  const specs: Record<string, object> = { plain: {}, template: { Templating: { Name: "golang" } } };
  vi.stubGlobal("localStorage", { getItem: () => null });
  vi.stubGlobal("fetch", async (url: string) => {
    const Spec = specs[url.split("/").at(-1) ?? ""];
    return Response.json({ Spec }, { status: Spec === undefined ? 404 : 200 });
  });
  const getFile = (Name: string) => ({ Name, UID: "0", GID: "0", Mode: 0o444 });
  const Configs = ["plain", "template", "removed"].map((id) => ({ ConfigID: id, ConfigName: id, File: getFile(id) }));
  const Secrets = [{ SecretID: "key", SecretName: "key", File: getFile("key") }];
  expect(await listSecretPaths({ Configs, Secrets })).toEqual(["/run/secrets/key", "/template", "/removed"]);
  expect(await listSecretPaths({ Configs })).toEqual([]);
});
