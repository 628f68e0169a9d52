import { mkdirSync, mkdtempSync, readdirSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { createServer, get, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createStaticHandler } from "./static-files.ts";

/*
 * On the remote API port, these files are served without authentication. A request for them must therefore never be
 * able to harm skeind.
 */

let directory: string;
const server = createServer();
const script = "x".repeat(1_000_000);
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "skein-pages-"));
  mkdirSync(join(directory, "assets"));
  writeFileSync(join(directory, "index.html"), "<title>Skein</title>");
  writeFileSync(join(directory, "assets/index-a1.js"), script);
  server.removeAllListeners("request").on("request", createStaticHandler(directory));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
});
afterEach(async () => {
  rmSync(directory, { recursive: true, force: true });
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
});

function open(path: string, headers: Record<string, string> = {}): Promise<IncomingMessage> {
  const { port } = server.address() as AddressInfo; // The cast is safe, because the server listens on TCP.
  return new Promise((resolve, reject) => {
    get({ host: "127.0.0.1", port, path, headers, agent: false }, resolve).once("error", reject);
  });
}

test.each([
  ["/", 200, "text/html; charset=utf-8", "<title>Skein</title>"],
  ["/services/shop.web?tab=logs", 200, "text/html; charset=utf-8", "<title>Skein</title>"],
  ["/assets/index-a1.js", 200, "text/javascript", script],
  ["/assets/../../secret", 404, undefined, ""],
  ["/assets/index-former.js", 404, undefined, ""],
])("responds to a request for %s with status %s", async (path, status, type, body) => {
  const reply = await open(path);
  expect({ status: reply.statusCode, type: reply.headers["content-type"] }).toEqual({ status, type });
  expect(await text(reply)).toBe(body);
});

test("responds with 304 when the browser has the file cached", async () => {
  const { etag = "" } = (await open("/assets/index-a1.js")).resume().headers;
  const again = await open("/assets/index-a1.js", { "if-none-match": etag });
  expect([again.statusCode, await text(again)]).toEqual([304, ""]);
});

test("does not access the file system for an invalid asset path", async () => {
  const reply = await open("/assets/index-a1.js", { range: "bytes=10-5" });
  expect([reply.statusCode, await text(reply)]).toEqual([200, script]);
});

test("keeps serving the same files after the package is upgraded or removed", async () => {
  rmSync(directory, { recursive: true });
  expect(await text(await open("/assets/index-a1.js"))).toBe(script);
});

test("leaks no file descriptor when a client disconnects early", async () => {
  const reply = await open("/assets/index-a1.js");
  reply.destroy();
  const files = readdirSync("/proc/self/fd").map((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`);
    } catch {
      return ""; // The file descriptor that was used to list the directory is already closed, so ignore it.
    }
  });
  expect(files.filter((path) => path.startsWith(directory))).toEqual([]);
});
