import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, request } from "node:http";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { expect, onTestFinished, test } from "vitest";
import { createTerminal } from "../../client/terminal.ts";
import { createApi } from "../api/client.ts";
import { LayerReceiver } from "./local/layer-receiver.ts";
import { Spool } from "./local/spool.ts";
import { uploadLayers } from "./upload.ts";

/* Tests the memory usage of an image push. */

const megabyte = 2 ** 20;
const layerMegabytes = 2_048;

/** Sends a layer to the receiver, as the engine does. Every megabyte starts with `prefix`. */
async function sendLayer(address: string, prefix: string): Promise<void> {
  const url = `http://${address}/v2/app/blobs/uploads/`;
  const location = (await fetch(url, { method: "POST" })).headers.get("location") ?? "";
  const chunk = Buffer.alloc(megabyte);
  chunk.write(prefix, "hex");
  const call = request(new URL(`${location}?digest=layer`, url), { method: "PUT", agent: false });
  await Promise.all([once(call, "response"), pipeline(Array<Buffer>(layerMegabytes).fill(chunk), call)]);
}

test.each([
  ["a compressed layer", "1f8b08", (bytes: number) => bytes === layerMegabytes * megabyte],
  ["a layer that it must compress", "", (bytes: number) => bytes > 0 && bytes < 20 * megabyte],
])("the CLI receives and uploads 2 GB of %s with less than 150 MB of memory", async (_, prefix, isExpectedSize) => {
  const directory = mkdtempSync("/var/tmp/skein-memory-");
  const spool = new Spool({ TMPDIR: directory });
  const receiver = new LayerReceiver(spool);
  const cluster = createServer({ requestTimeout: 0 }, (incoming, response) => {
    let Size = 0;
    incoming.on("data", (chunk: Buffer) => {
      Size += chunk.length;
    });
    incoming.on("end", () => response.end(JSON.stringify({ Size })));
  });
  onTestFinished(async () => {
    receiver.close();
    cluster.close();
    await spool.close();
    rmSync(directory, { recursive: true });
  });
  const path = join(directory, "cluster.sock");
  await once(cluster.listen(path), "listening");
  const { signal } = new AbortController();
  const exact = { print: () => undefined, warn: () => undefined };
  const terminal = createTerminal({ isInteractive: true, isStderrInteractive: true, width: 80, height: 24, exact });
  const api = createApi({ kind: "unix", path, text: path }, "1.50", { ...exact, signal });
  const before = process.memoryUsage.rss();

  await sendLayer(await receiver.listen(), prefix);
  const context = { api, terminal, signal, directory, environment: {}, now: Date.now };
  expect(await uploadLayers(context, receiver.blobs, undefined)).toSatisfy(isExpectedSize);

  const growth = (process.resourceUsage().maxRSS * 1_024 - before) / megabyte;
  console.log(`peak memory growth: ${growth.toFixed(0)} MB`);
  expect(growth).toBeLessThan(150);
});
