import type { Clock } from "../../../base/clock.ts";
import type { DoctorStep } from "../../../model/network/doctor.ts";
import type { DataPlane } from "../../data-plane.ts";
import type { Topics } from "./reply.ts";

/** Handles the leader's requests for `skein doctor`. */
export function doctorTopics({ dataplane, clock }: { readonly dataplane: DataPlane; readonly clock: Clock }): Topics {
  return {
    clock: async () => ({ now: clock.now() }),
    doctor: async (step) => ({ results: await dataplane.diagnose?.(step as DoctorStep) }), // The cast is safe because the leader serialized the same type.
  };
}
