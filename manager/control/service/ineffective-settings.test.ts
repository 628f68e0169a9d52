import { expect, test } from "vitest";
import type { View } from "../../../model/cluster/view.ts";
import { parseServiceSpec } from "../../../model/parse/service-spec.ts";
import { rejectIneffectiveSettings } from "./ineffective-settings.ts";

const stack = { "com.docker.stack.namespace": "shop" };
const view = {
  nodes: () => [{ id: "pi", description: { unsupportedLimits: ["memory"] } }],
  volumesNamed: (name: string) => (name === "data" ? [{}] : []),
  volumeReport: () => undefined,
} as unknown as View;

const withTask = (container: object, task: object = {}) =>
  parseServiceSpec({
    Name: "db",
    Labels: stack,
    TaskTemplate: { ContainerSpec: { Image: "db", ...container }, ...task },
  });
const mounting = (Source: string, VolumeOptions?: object) =>
  withTask({ Mounts: [{ Type: "volume", Source, Target: "/data", VolumeOptions }] });

test.each([
  [mounting("dta", {}), "no node has the external volume dta"],
  [withTask({}, { Resources: { Limits: { MemoryBytes: 64e6 } } }), "no node can enforce Resources.Limits.MemoryBytes"],
])("rejects a setting only when it is new (case %#)", (spec, message) => {
  expect(() => rejectIneffectiveSettings(view, withTask({}), spec)).toThrow(message);
  expect(() => rejectIneffectiveSettings(view, spec, spec)).not.toThrow();
});

test.each([mounting("data", {}), mounting("new", { Labels: stack }), mounting("new")])(
  "accepts a volume that exists or is not external (case %#)",
  (spec) => expect(() => rejectIneffectiveSettings(view, undefined, spec)).not.toThrow(),
);
