import { globSync } from "node:fs";
import { buildDemoImages } from "../../../deploy/images/build.ts";
import { startDaemons } from "../../../deploy/lab/daemons.ts";
import type { Lab } from "../../../deploy/lab/lab.ts";

/** Starts a fresh lab, for tests that would damage the shared lab. */
export async function startSmallLab(lab: Lab, managers: number, workers = 1): Promise<void> {
  await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers, workers, agents: true, images });
}

/** Restarts the host's skeind with libfaketime, which shifts the clock for skeind only. */
export async function restartWithClock(lab: Lab, host: string, secondsAhead: number): Promise<void> {
  const [library] = globSync("/usr/lib{,64,/*}/faketime/libfaketimeMT.so.1");
  if (library === undefined) throw new Error("libfaketime is not installed");
  const shift = `FAKETIME=${secondsAhead < 0 ? "" : "+"}${secondsAhead}`;
  const agentEnvironment = [`LD_PRELOAD=${library}`, shift, "DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0"];
  await lab.killAgent(host);
  await startDaemons({ ...lab.host(host), ...(secondsAhead !== 0 && { agentEnvironment }) }, true);
}
