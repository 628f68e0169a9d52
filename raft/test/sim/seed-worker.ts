import { parentPort } from "node:worker_threads";
import { runSeed } from "./run-seed.ts";

/** Worker thread that runs the seeds sent by the main thread. */
parentPort?.on("message", (seed: number) => parentPort?.postMessage(runSeed(seed)));
