import { writeFileSync } from "node:fs";
import { Session } from "node:inspector/promises";

/** The RPCs for profiling a benchmark process. */
export type ProfilerCalls = typeof profilerCalls;

const session = new Session();

export const profilerCalls = {
  startProfile: async (): Promise<void> => {
    session.connect();
    await session.post("Profiler.enable");
    await session.post("Profiler.start");
  },
  /**
   * Writes the CPU profile that was recorded since `startProfile` to a file. The file can be opened in a browser's
   * developer tools.
   */
  stopProfile: async (path: string): Promise<void> => {
    const { profile } = await session.post("Profiler.stop");
    session.disconnect();
    writeFileSync(path, JSON.stringify(profile));
  },
};
