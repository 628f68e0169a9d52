import { call } from "../tools/unix-http.ts";
import type { HostPlan } from "./plan.ts";

/** A `docker load` archive and the name of the image in it. */
export interface ImageFile {
  readonly name: string;
  readonly path: string;
  /**
   * The value of the image's content label (`contentLabel`). If the engine's copy of the image has the same value, the
   * image is not loaded again.
   */
  readonly content: string;
}

export const contentLabel = "skein.content";
const loadTimeoutMs = 120_000;

/** Loads the image into the host's engine, unless an image with the same name and content is already there. */
export async function ensureImage(host: HostPlan, image: ImageFile): Promise<"loaded" | "present"> {
  const path = `/images/${encodeURIComponent(image.name)}/json`;
  const reply = await call({ socket: host.engineSocket, path, timeoutMs: 10_000 });
  if (reply.status === 200 && parseContentLabel(reply.body) === image.content) return "present";
  await loadImage(host, image.path);
  return "loaded";
}

/** Equivalent to `docker load -i`. */
export async function loadImage(host: HostPlan, file: string): Promise<void> {
  const path = "/images/load?quiet=1";
  const reply = await call({ socket: host.engineSocket, method: "POST", path, file, timeoutMs: loadTimeoutMs });
  // For a bad archive the engine returns status 200 with an error in the body.
  if (reply.status !== 200 || reply.body.includes('"errorDetail"')) {
    throw new Error(`failed to load ${file} on ${host.name}: ${reply.body.trim()}`);
  }
}

function parseContentLabel(inspected: string): string | undefined {
  // The cast follows Docker's API schema.
  const image = JSON.parse(inspected) as { Config?: { Labels?: Record<string, string> | null } };
  return image.Config?.Labels?.[contentLabel];
}
