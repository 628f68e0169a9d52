import { expect, test } from "vitest";
import { keepSettings } from "./kept-settings.ts";

const view = { secrets: () => [], configs: () => [], backupRuns: () => [] };

/** Returns how often a rollback reads the source of a mount. */
function countReads(mounts: number, targetPrefix: string): number {
  let reads = 0;
  const toSpec = (prefix: string) => {
    const Mounts = Array.from({ length: mounts }, (_, index) => ({
      Type: "volume",
      Target: `/v${index}`,
      get Source() {
        reads += 1;
        return `${prefix}${index}`;
      },
    }));
    return { Name: "web", Labels: {}, Mode: {}, TaskTemplate: { ContainerSpec: { Image: "web", Mounts } } };
  };
  const current = toSpec("new");
  const { spec } = keepSettings(view, toSpec(targetPrefix), { requested: current, data: current, sharers: [] });
  expect(spec.TaskTemplate.ContainerSpec.Mounts).toEqual(current.TaskTemplate.ContainerSpec.Mounts);
  return reads;
}

test.each([
  ["the same volumes", "new"],
  ["other volumes", "old"],
])("reads a linear number of mounts for a rollback to %s", (_, prefix) => {
  expect(countReads(200, prefix) / countReads(50, prefix)).toBeLessThan(5);
});
