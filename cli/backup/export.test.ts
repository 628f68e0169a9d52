import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { skein } from "../test/session.ts";

test("suggests a verification when the daemon aborts an export", async () => {
  const directory = mkdtempSync(`${tmpdir()}/skein-cli-export-`);
  const server = createServer((request, response) => {
    response.setHeader("Api-Version", "1.50");
    if (!request.url?.includes("/export")) return void response.end("OK");
    response.flushHeaders();
    response.socket?.end();
  }).listen(`${directory}/sock`);
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true, force: true });
  });
  await once(server, "listening");
  const outcome = await skein(["backup", "export", "--backup", "b1", "db"], {
    host: `unix://${directory}/sock`,
    directory,
  });
  expect(outcome).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("skein backup verify --backup b1 db") });
});
