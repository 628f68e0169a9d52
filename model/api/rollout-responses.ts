import type { Service } from "./responses.ts";

/** An entry of `GET /services?rollout=true`, which is a Skein extension. */
export interface ServiceWithRollout extends Service {
  readonly RolloutStatus?: RolloutStatus;
}

/** The managers' evaluation of a service's replicas. `UpdateStatus` has the state of the update itself. */
export interface RolloutStatus {
  /**
   * - `monitoring`: all replicas run, but one of them has not passed its monitor period.
   * - `failed`: a replica has failed, and will not be restarted.
   * - `crash-loop`: a replica keeps exiting, although none of the other listed services is still starting.
   */
  readonly State: "starting" | "monitoring" | "converged" | "failed" | "crash-loop";
  readonly Message?: string;
}
