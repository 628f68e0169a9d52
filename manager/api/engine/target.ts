import { SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { splitUrl, splitVersion } from "../http/api-version.ts";
import type { Engine } from "./engine.ts";

/** The engine that must serve a request, and the URL to request from that engine. */
export interface EngineTarget {
  readonly engine: Engine;
  readonly url: string;
  /** The node that runs the engine. Absent for the local engine. */
  readonly nodeId?: NodeId;
}

/** Matches URLs for a single container or exec session, but not collection URLs such as `/containers/json`. */
export const targetUrlPattern = /^(\/v1\.\d+)?\/(containers|exec)\/(?!(?:json|create|prune)(?:\?|$))([^/?]+)(.*)$/;

/**
 * Normalizes a URL so that it can be matched reliably, because engines also accept spellings such as "/v01.41" and
 * "%63ontainers". Throws BAD_REQUEST.
 */
export function normalizeUrl(url: string): string {
  const { path, query } = splitUrl(url);
  const version = splitVersion(path);
  const segments = version.path.split("/").map((segment) => encodeURIComponent(decodeSegment(segment)));
  return `${version.isVersioned ? `/v1.${version.minor}` : ""}${segments.join("/")}${query === "" ? "" : `?${query}`}`;
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    throw new SkeinError("BAD_REQUEST", { reason: `invalid percent-encoding in URL: ${segment}` });
  }
}
