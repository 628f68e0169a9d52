import { existsSync } from "node:fs";
import { cacheDirectory } from "../images/cache.ts";
import { attempt, run } from "../tools/command.ts";

/**
 * Returns the path of a Traefik 3 binary. Debian has no Traefik package, so this uses the binary on the PATH, or else
 * downloads conda-forge's build once.
 */
export async function findOrInstallTraefik(): Promise<string> {
  const find = async (program: string): Promise<string> =>
    (await attempt(["sh", "-c", `command -v ${program}`])).stdout.trim();
  const installedPath = await find("traefik");
  if (installedPath !== "") return installedPath;
  const prefix = `${cacheDirectory}/traefik`;
  const binary = `${prefix}/bin/traefik`;
  if (existsSync(binary)) return binary;
  if ((await find("micromamba")) === "")
    throw new Error("failed to find Traefik: put traefik or micromamba on the PATH");
  await run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge", "traefik>=3"]);
  return binary;
}
