import type { Engine } from "../engine/engine.ts";

/** Whether the engine responds to a ping. Callers use this after another request has timed out. */
export function respondsToPing(engine: Pick<Engine, "ping">): Promise<boolean> {
  return engine.ping().then(
    () => true,
    () => false,
  );
}
