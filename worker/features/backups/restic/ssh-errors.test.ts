import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { toPermanentError } from "./output.ts";
import { Restic } from "./restic.ts";

test("reports why ssh failed, even if restic exits before it forwards the message", async () => {
  const directory = mkdtempSync(`${tmpdir()}/skein ssh-errors-`);
  const server = createServer((socket) => socket.resume().end()).listen(0, "127.0.0.1");
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  await once(server, "listening");
  const { port } = server.address();
  const wrapper = `#!/bin/bash\nset -o pipefail\n{ PATH=\${PATH#*:} restic "$@" 2>&1 >&3 | sed /^subprocess/d >&2; } 3>&1\n`;
  writeFileSync(`${directory}/restic`, wrapper, { mode: 0o755 });
  const credentials = { sshKey: "unused", knownHosts: "unused" };
  const secretDirectory = `${directory}/secrets`;
  const restic = await Restic.open(
    { targetUrl: `sftp://backup@127.0.0.1:${port}//backups`, path: "cluster", password: "password", credentials },
    {
      secretDirectory,
      cacheDirectory: `${directory}/cache`,
      environment: { PATH: `${directory}:${process.env["PATH"]}` },
    },
  );
  const files = readdirSync(secretDirectory, { recursive: true });

  await expect(restic.run({ args: ["snapshots"], signal: new AbortController().signal })).rejects.toThrow(
    new RegExp(`Connection closed by 127.0.0.1 port ${port}; .*unable to start the sftp session`),
  );
  expect(readdirSync(secretDirectory, { recursive: true })).toEqual(files);
});

test("stops restic's retries after a lost SFTP connection, but not after a lost S3 connection", () => {
  const classify = (cause: string) =>
    toPermanentError("backup", `Save(<data/1a2b>) returned error, retrying after 1s: ${cause}`);
  expect(classify("Write: connection lost")?.message).toContain("the connection to the SFTP server was lost");
  expect(classify("client.PutObject: http2: client connection lost")).toBeUndefined();
});
