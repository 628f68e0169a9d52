import type { ImageSummary } from "../../model/image/api.ts";
import type { DaemonApi } from "../api/client.ts";

/** Fetches the images in the cluster's image store that the caller may see. */
export function listImages(api: DaemonApi, stack: string | undefined): Promise<readonly ImageSummary[]> {
  return api.get("/skein/v1/images", { stack });
}
