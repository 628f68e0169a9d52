// Compatibility: live nodes up to 0.3, whose ping response has no version.

import type { IncomingMessage } from "node:http";
import { asArray, getField } from "../../../base/json.ts";

/** Returns undefined for a Docker Engine, and for a daemon that cannot respond because its engine is down. */
export async function readSkeinVersion(
  { headers }: IncomingMessage,
  fetchVersions: () => Promise<string>,
): Promise<string | undefined> {
  if (typeof headers["skein-version"] === "string") return headers["skein-version"];
  // The first build sends no features, but all builds send this server name.
  if (headers["skein-features"] === undefined && headers["server"] !== "Docker/28.2.2 (linux)") return undefined;
  const text = await fetchVersions();
  try {
    const components = asArray(getField(JSON.parse(text), "Components"));
    const version = getField(
      components.find((component) => getField(component, "Name") === "Skein"),
      "Version",
    );
    return typeof version === "string" ? version : undefined;
  } catch {
    return undefined;
  }
}
