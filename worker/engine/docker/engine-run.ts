import { stat } from "node:fs/promises";
import { join } from "node:path";
import { isEngineError } from "../../../base/docker/error.ts";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import { identifyBoot } from "../../../base/io/identify-boot.ts";
import type { EngineInfo } from "../engine.ts";

/**
 * See `Engine.identifyRun`. The API has no such ID, so it is derived from two things that the engine recreates at every
 * start: its default network, which can be disabled, and its temporary directory, which can be moved.
 */
export async function identifyRun(http: DockerHttp, getInfo: () => Promise<EngineInfo>): Promise<string> {
  // The engine closes its listener before it stops any container, but may keep serving open connections.
  const bridge = (await http
    .call({ path: "/networks/bridge", isLongLived: true, timeout: "pingMs" })
    .catch((error: unknown) => {
      if (isEngineError(error, "away")) throw error;
    })) as { readonly Id: string } | undefined;
  const { hasLiveRestore, rootDirectory = "" } = await getInfo();
  if (hasLiveRestore === true) return await identifyBoot();
  const directory = await stat(join(rootDirectory, "tmp")).catch(() => undefined);
  return [bridge?.Id, directory?.ino, directory?.birthtimeMs, await identifyBoot()].join();
}
