import { asArray, asObject, getField } from "../../../base/json.ts";
import { type ApiResponse, bufferResponse, type Call, json } from "../call.ts";
import { convertDiskUsage } from "../engine/disk-usage.ts";
import { parseJsonLossless } from "../engine/exact-json.ts";
import { rejectUnsupportedUpdateFields } from "../engine/older-engine.ts";
import { readJson } from "../http/body.ts";
import type { LocalContext, LocalRoute } from "../local-route.ts";

/**
 * Engine routes whose request or response bodies changed after API 1.50. Clients negotiate the API version with Skein,
 * so these bodies must be translated for older engines.
 */
export function engineCompatRoutes(): readonly LocalRoute[] {
  return [
    { method: "GET", path: "/system/df", role: "view", handle: getDiskUsage },
    { method: "GET", path: "/images/json", role: "view", handle: listImages },
    { method: "POST", path: "/containers/:id/update", role: "admin", handle: updateContainer },
  ];
}

/** API 1.52 replaced the lists of objects with one summary for each type. */
async function getDiskUsage({ engine }: LocalContext, call: Call): Promise<ApiResponse> {
  if (call.minor < 52) return engine.relay(call);
  // For non-admin roles, the summaries must be computed from the filtered lists.
  if (call.caller.role === "admin" && (await engine.getApiMinor()) >= 52) return engine.relay(call);
  const response = await bufferResponse(engine.relay(call, `/v1.51/system/df?${call.query}`));
  if (response.status !== 200) return response;
  const lists = asObject(parseJsonLossless(response.body.toString("utf8")));
  const isVerbose = !["", "0", "no", "false", "none"].includes((call.query.get("verbose") ?? "").trim().toLowerCase());
  // Like Docker Engine 29, keep the old lists unless `verbose` is set. Clients that send no API version rely on them.
  return json(200, { ...(!isVerbose && lists), ...convertDiskUsage(lists, isVerbose) });
}

/** Before API 1.51, an image's `Containers` is always -1. */
async function listImages({ engine }: LocalContext, call: Call): Promise<ApiResponse> {
  if (call.minor < 51 || (await engine.getApiMinor()) >= 51) return engine.relay(call);
  const response = await bufferResponse(engine.relay(call));
  const images = response.status === 200 ? parseJsonLossless(response.body.toString("utf8")) : undefined;
  if (!Array.isArray(images)) return response;
  const containers = await engine.get("/containers/json?all=1", call.signal);
  if (containers.status !== 200) return response;
  const containersByImage = Map.groupBy(asArray(containers.value), (container) => getField(container, "ImageID"));
  return json(
    200,
    images.map((image) => ({
      ...asObject(image),
      Containers: containersByImage.get(getField(image, "Id"))?.length ?? 0,
    })),
  );
}

async function updateContainer({ engines }: LocalContext, call: Call): Promise<ApiResponse> {
  const { engine, url } = await engines.resolveTarget(call.url, call.caller, call.signal);
  if (call.minor >= 55) rejectUnsupportedUpdateFields(asObject(readJson(call)), await engine.getApiMinor());
  return engine.relay(call, url);
}
