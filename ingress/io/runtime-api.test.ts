import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { runCommands } from "./runtime-api.ts";

test("gives up a long list of commands at its deadline, so that the caller can reload the proxy", async () => {
  const directory = mkdtempSync(`${tmpdir()}/skein-runtime-`);
  const deadline = new AbortController();
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    deadline.abort();
    socket.resume().on("end", () => socket.end());
  }).listen(`${directory}/socket`);
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  await once(server, "listening");
  const commands = Array.from({ length: 10_000 }, (_, index) => `del map routes ${index}`);
  await expect(runCommands(`${directory}/socket`, commands, deadline.signal)).rejects.toThrow(/only \d{3} of 10000/);
});
