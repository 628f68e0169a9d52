import { demoImages } from "../../deploy/images/build.ts";
import { startEngines } from "../../deploy/lab/lab.ts";

/** Starts a lab with one engine, unless SKEIN_ENGINE_SOCKET already names an engine. */
export async function setup(): Promise<(() => Promise<void>) | undefined> {
  if (process.env["SKEIN_ENGINE_SOCKET"] !== undefined) return undefined;
  const lab = await startEngines(process.env["SKEIN_LAB"] ?? "e2eengine", 1, await demoImages(() => undefined));
  process.env["SKEIN_ENGINE_SOCKET"] = lab.host("w1").engineSocket;
  return () => lab.down();
}
