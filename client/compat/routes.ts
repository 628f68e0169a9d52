import type { StandbyStatus, VolumeCopy } from "../../model/api/volume-responses.ts";
import type { IngressResponse } from "../../model/http/ingress.ts";
import type { ImageSummary } from "../../model/image/api.ts";
import type { DoctorReport, Finding } from "../../model/network/doctor.ts";
import type { TaskUsageSummary } from "../../model/usage/usage.ts";
import { type Api, ApiError, ignoreNotFound } from "../api/api.ts";
import { CliError } from "../error.ts";

/* Fallbacks for API routes that older managers do not have. */

/** Sends a request that has no fallback. If the route is missing, the error starts with `problem`. */
export async function requireRoute<Body>(request: Promise<Body>, problem: string): Promise<Body> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 404) throw error;
    throw new CliError(`${problem}: upgrade Skein on the managers`);
  }
}

/** Returns the findings of `skein doctor`. Build 984c749 does not support that command. */
export async function getFindingsIfSupported(request: Promise<DoctorReport>): Promise<readonly Finding[]> {
  return (await ignoreNotFound(request))?.Findings ?? [];
}

/** Build 6b3cf54 does not track volumes. */
export async function getVolumesIfSupported(request: Promise<readonly VolumeCopy[]>): Promise<readonly VolumeCopy[]> {
  return (await ignoreNotFound(request)) ?? [];
}

/**
 * Returns the ingress settings if the caller is an admin. Otherwise returns undefined, because other roles cannot read
 * them. Managers that run an older version do not have these API routes.
 */
export async function readIngress(api: Api): Promise<IngressResponse | undefined> {
  // A denied request would appear in the audit log, so check the role first.
  const caller = await ignoreNotFound(api.get<{ readonly Role: string }>("/skein/v1/access/whoami"));
  return caller?.Role === "admin" ? ignoreNotFound(api.get<IngressResponse>("/skein/v1/ingress")) : undefined;
}

export type StoredImages = readonly ImageSummary[] | ApiError;

/**
 * Lists the images in the cluster's image store. If the daemon has no image store, returns the daemon's error instead.
 * The status can be 403 as well as 404, because older versions respond with 403 when a user with the deploy role
 * requests an unknown route.
 */
export async function listStoredImages(api: Api, stack: string): Promise<StoredImages> {
  try {
    return await api.get<readonly ImageSummary[]>("/skein/v1/images", { stack });
  } catch (error) {
    if (error instanceof ApiError && [403, 404].includes(error.status)) return error;
    throw error;
  }
}

/**
 * Fetches the resource usage metrics that the leader has collected. Older versions do not collect these metrics. For
 * tasks without metrics, the caller falls back to the engine's stats endpoint.
 */
export async function fetchCollectedUsage(api: Api, services: readonly string[]): Promise<readonly TaskUsageSummary[]> {
  try {
    return await api.get<readonly TaskUsageSummary[]>("/skein/v1/usage/tasks", { services: services.join() });
  } catch (error) {
    if (error instanceof CliError) return [];
    throw error;
  }
}

/** Older versions have no standby copies. */
export async function listStandbys(api: Api): Promise<readonly StandbyStatus[]> {
  return (await getIfSupported<readonly StandbyStatus[]>(api, "/skein/v1/standbys")) ?? [];
}

/** Whether the request failed because a manager runs a version without that route. */
export function isUnknownRoute(error: unknown): boolean {
  return error instanceof ApiError && isUnknownRouteMessage(error.reason);
}

export function isUnknownRouteMessage(message: string): boolean {
  return message === "page not found";
}

/** Older versions respond to an unknown route with 403 if the caller is not an admin. */
export async function getIfSupported<Response>(
  api: Api,
  ...request: Parameters<Api["get"]>
): Promise<Response | undefined> {
  try {
    return await api.get<Response>(...request);
  } catch (error) {
    if (error instanceof ApiError && [403, 404].includes(error.status)) return undefined;
    throw error;
  }
}

/** Replaces the error for a route that a manager does not have with `message`. Returns other errors unchanged. */
export function explainUnknownRoute(error: unknown, message: string): unknown {
  return isUnknownRoute(error) ? new CliError(message) : error;
}
