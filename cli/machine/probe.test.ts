import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { scripts } from "./scripts.ts";

test("probes a port without running .bashrc, which bash reads in SSH sessions", async () => {
  const home = mkdtempSync(`${tmpdir()}/skein-probe-`);
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  onTestFinished(() => {
    server.close();
    rmSync(home, { recursive: true });
  });
  await once(server, "listening");
  writeFileSync(`${home}/.bashrc`, "exit 1\n");
  const { port } = server.address();
  const env = { PATH: process.env["PATH"], HOME: home, SSH_CLIENT: "127.0.0.1 1024 22" };
  const output = execFileSync("sh", ["-euc", scripts.probe, "sh", "127.0.0.1", `${port}`], { env, encoding: "utf8" });
  expect(output).toContain(`127.0.0.1 ${port} open`);
});
