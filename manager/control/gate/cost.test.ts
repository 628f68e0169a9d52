import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { createDraft } from "../../store/draft.ts";
import { listLostData } from "./data.ts";
import { listDowngrades } from "./images.ts";
import type { Transition } from "./transition.ts";

/** Returns how often the check reads a mount of a service with this many volumes. */
function countReads(check: (transition: Transition) => unknown, volumes: number): number {
  const world = new TestLeader();
  world.mustRun({ kind: "createService", spec: serviceSpec("db", ["replicas=0"]) });
  const stored = assertPresent(world.state.serviceByName("db"), "the service");
  let reads = 0;
  const Mounts = Array.from({ length: volumes }, (_, index) => ({
    Type: "volume" as const,
    Target: `/v${index}`,
    get Source() {
      reads += 1;
      return `v${index}`;
    },
  }));
  const { TaskTemplate } = stored.spec;
  const ContainerSpec = { ...TaskTemplate.ContainerSpec, Mounts };
  const service = { ...stored, spec: { ...stored.spec, TaskTemplate: { ...TaskTemplate, ContainerSpec } } };
  const changed = [{ name: "db", before: service, after: service }];
  check({ stack: "", before: world.state, after: createDraft(world.state), services: changed, changed });
  return reads;
}

test.each([listDowngrades, listLostData])("$name takes linear time in the number of volumes", (check) => {
  expect(countReads(check, 200)).toBeLessThanOrEqual(11 * countReads(check, 20));
});
