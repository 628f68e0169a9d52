import { buildDemoImages } from "../../deploy/images/build.ts";
import { startEngines } from "../../deploy/lab/lab.ts";

/** Starts a lab with one Docker Engine, unless SKEIN_ENGINE_SOCKET points to an existing engine. */
export async function setup(): Promise<(() => Promise<void>) | undefined> {
  if (process.env["SKEIN_ENGINE_SOCKET"] !== undefined) return undefined;
  const lab = await startEngines(process.env["SKEIN_LAB"] ?? "e2eengine", 1, await buildDemoImages(() => undefined));
  process.env["SKEIN_ENGINE_SOCKET"] = lab.host("w1").engineSocket;
  return () => lab.down();
}
