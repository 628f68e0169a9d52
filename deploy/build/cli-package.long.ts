import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { TestSshServer } from "../../cli/ssh/test/server.ts";
import { startStub } from "../../cli/test/stub.ts";
import { run } from "../tools/command.ts";

test("the CLI package has no native code, and works over SSH on a host without the docker CLI", async () => {
  const prefix = mkdtempSync(`${tmpdir()}/skein-cli-`);
  const [server, stub] = [new TestSshServer(), await startStub()];
  onTestFinished(async () => {
    await Promise.all([server.stop(), stub.stop()]);
    rmSync(prefix, { recursive: true });
  });
  const { stdout } = await run([process.execPath, fileURLToPath(new URL("main.ts", import.meta.url)), "--cli"]);
  const install = ["npm", "install", "--global", "--offline", "--no-audit", "--prefix", prefix, stdout.trim()];
  await run([...install, "--os=darwin", "--cpu=arm64"]);
  const files = readdirSync(`${prefix}/lib/node_modules/skein-cli`, { recursive: true, encoding: "utf8" });
  expect(files.filter((file) => /\.node$|node_modules|koffi|^daemon|skeind/.test(file))).toEqual([]);

  // Run sshd in a mount namespace that hides the docker CLI, so that remote commands can use only the packaged skein
  // CLI.
  const hideDocker =
    'for file in /usr/bin/docker /usr/local/bin/docker; do [ ! -e $file ] || mount --bind /dev/null $file; done; exec "$@"';
  await server.start([], ["unshare", "--mount", "sh", "-c", hideDocker, "sh"]);
  const env = { PATH: `${server.directory}/client:${prefix}/bin:${dirname(process.execPath)}:/usr/bin:/bin` };
  await expect(run(["skein", "-H", `ssh://m1${prefix}/none.sock`, "node", "ls"], { env })).rejects.toThrow(
    "Skein is not installed",
  );
  await run(["ln", "-s", `${prefix}/bin/skein`, process.execPath, server.remoteBin]);
  const host = stub.host.replace("unix://", "ssh://m1");
  expect((await run(["skein", "-H", host, "network", "ls", "-q"], { env })).stdout).toContain("netfront");

  const dashboard = spawn(`${prefix}/bin/skein`, ["-H", host, "dashboard"], { env });
  onTestFinished(() => void dashboard.kill());
  const link = new URL(/http\S+/.exec(String(await once(dashboard.stdout, "data")))?.[0] ?? "");
  const login = await fetch(`${link.origin}/open`, { method: "POST", body: link.hash.slice("#open=".length) });
  const headers = { authorization: `Bearer ${await login.text()}` };
  expect(await (await fetch(link.origin, { headers })).text()).toContain("<html");
  for (const _ of [1, 2, 3])
    expect(await (await fetch(`${link.origin}/api/networks`, { headers })).text()).toContain("netfront");
  dashboard.kill("SIGINT");
  expect(await once(dashboard, "exit")).toEqual([0, null]);
  await expect.poll(() => server.listClients(), { timeout: 30_000 }).toEqual([]);
}, 180_000);
