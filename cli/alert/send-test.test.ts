import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

async function addWebhook(status: number) {
  const bodies: string[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      bodies.push(body);
      response.writeHead(status).end();
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const cluster = await Cluster.start();
  onTestFinished(async () => {
    server.close();
    await cluster.stop();
  });
  const run = (...args: readonly string[]) => skein(["alert", ...args], { host: cluster.host });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`;
  return { bodies, run, id: (await run("add", "--format", "slack", url)).stdout.trim() };
}

test("sends one test message in the webhook's format", async () => {
  const { bodies, run, id } = await addWebhook(204);
  expect(await run("test", id)).toEqual({ exitCode: 0, stdout: `${id}\n`, stderr: "" });
  expect(bodies.map((body) => JSON.parse(body))).toEqual([{ text: expect.stringContaining("Skein") }]);
});

test("reports the status and does not retry when the webhook rejects the message", async () => {
  const { bodies, run, id } = await addWebhook(503);
  const stderr = `failed to deliver the test message to ${id}: the webhook returned HTTP status 503\n`;
  expect(await run("test", id)).toEqual({ exitCode: 1, stdout: "", stderr });
  expect(bodies).toHaveLength(1);
});

test("sends nothing to a URL that is not a configured webhook", async () => {
  const { bodies, run } = await addWebhook(204);
  const url = (await run("ls", "--format", "{{.URL}}")).stdout.trim();
  expect((await run("test", `${url}/other`)).stderr).toContain("not found");
  expect(bodies).toEqual([]);
});
