import { spawn } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { cacheDirectory } from "../../../deploy/images/cache.ts";
import type { Lab } from "../../../deploy/lab/lab.ts";
import { attempt, run } from "../../../deploy/tools/command.ts";
import { eventually } from "../harness/cluster.ts";

/** Returns an rclone binary that supports `serve s3`. The version in Debian 12 lacks that command. */
export async function findRclone(): Promise<string> {
  const onPath = (
    await attempt(["sh", "-c", "rclone serve s3 --help | grep -q auth-key && command -v rclone"])
  ).stdout.trim();
  if (onPath !== "") return onPath;
  const prefix = `${cacheDirectory}/rclone`;
  if (!existsSync(`${prefix}/bin/rclone`)) {
    if ((await attempt(["micromamba", "--version"])).code !== 0)
      throw new Error("install rclone 1.65 or later, or micromamba");
    await run(["micromamba", "create", "--yes", "--prefix", prefix, "--channel", "conda-forge", "rclone"]);
  }
  return `${prefix}/bin/rclone`;
}

interface StorageServer {
  readonly protocol: "s3" | "sftp";
  readonly port: number;
  /** The files are stored in `PROTOCOL/backups` below this directory. */
  readonly directory: string;
  readonly flags: readonly string[];
}

/** Starts a server on the lab's client host. The server stops when the lab stops, but the stored files are kept. */
export async function serveStorage(lab: Lab, { protocol, port, directory, flags }: StorageServer): Promise<void> {
  const [address, root] = [`${lab.host("client").address}:${port}`, `${directory}/${protocol}`];
  mkdirSync(`${root}/backups`, { recursive: true });
  const server = [await findRclone(), "serve", protocol, "--config=/dev/null", `--addr=${address}`, ...flags, root];
  const [program = "", ...args] = lab.wrapCommand("client", server);
  spawn(program, args, { stdio: "ignore" });
  await eventually(`the ${protocol} server`, async () =>
    (await lab.exec("client", ["ss", "-Hltn"])).stdout.includes(`:${port}`),
  );
}
