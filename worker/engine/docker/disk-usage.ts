import { join } from "node:path";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import { measureFiles } from "../../../base/io/measure-files.ts";
import type { DiskItem, EngineDiskUsage } from "../../../model/usage/disk.ts";
import type { EngineInfo } from "../engine.ts";

/** The response of `GET /system/df`. API 1.52 still has these lists, unless `verbose` is set. An unknown size is -1. */
interface DiskUsageResponse {
  readonly LayersSize?: number;
  readonly Containers?: readonly { readonly Id: string; readonly Names?: string[] | null; SizeRw?: number }[] | null;
  readonly Volumes?: readonly { readonly Name: string; readonly UsageData?: { readonly Size: number } | null }[] | null;
  readonly BuildCache?: readonly { readonly Size: number; readonly Shared: boolean }[] | null;
}

/** Takes as long as `docker system df`, which reads the size of every file in volumes and writable layers. */
export async function measureEngineDisk(
  http: Pick<DockerHttp, "call">,
  { directory: imageDirectory, rootDirectory = imageDirectory }: Pick<EngineInfo, "directory" | "rootDirectory">,
  signal: AbortSignal,
): Promise<EngineDiskUsage> {
  const response = (await http.call({ path: "/system/df", signal, keepWaiting: signal })) as DiskUsageResponse;
  const items = (response.Volumes ?? []).map(
    ({ Name, UsageData }): DiskItem => ({ kind: "volume", name: Name, bytes: Math.max(0, UsageData?.Size ?? 0) }),
  );
  for (const { Id, Names, SizeRw = 0 } of response.Containers ?? []) {
    const [name, directory] = [Names?.[0]?.slice(1) ?? Id, join(rootDirectory, "containers", Id)];
    // The engine does not report the size of logs. These are the files of the drivers json-file and local.
    const logBytes = (await measureFiles(directory, /\.log(\.|$)/)) + (await measureFiles(`${directory}/local-logs`));
    items.push({ kind: "layer", name, bytes: Math.max(0, SizeRw) }, { kind: "log", name, bytes: logBytes });
  }
  const cacheBytes = (response.BuildCache ?? []).reduce((sum, { Size, Shared }) => sum + (Shared ? 0 : Size), 0);
  return { imageBytes: Math.max(0, response.LayersSize ?? 0) + cacheBytes, items };
}
