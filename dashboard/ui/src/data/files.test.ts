import { afterEach, expect, test, vi } from "vitest";
import { downloadPath, readPath } from "./files.ts";

afterEach(() => vi.unstubAllGlobals());

const getTarget = (path: string) => ({
  container: "c1",
  path,
  secretPaths: ["/run/secrets/key"],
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
  await expect(readPath(getTarget(path))).rejects.toThrow("is a secret");
});
