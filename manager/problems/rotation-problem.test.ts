import { expect, test } from "vitest";
import { stackLabel } from "../../model/labels/affinity.ts";
import type { SecretOrConfigSpec } from "../../model/service/secret.ts";
import { rotatedLabel, toVersion } from "../../model/stack/file-versions.ts";
import { TestLeader } from "../plan/scenario/leader.ts";
import { serviceSpec } from "../plan/scenario/spec.ts";
import { findProblems } from "./problem.ts";

test.each([
  ["a rotation outside a stack", {}, true],
  ["a rotation in a stack", { [stackLabel]: "shop", [rotatedLabel]: "true" }, true],
  ["a deploy", { [stackLabel]: "shop" }, false],
])("reports a service that lacks the newest version only after a rotation: %s", (_, Labels, isReported) => {
  const world = new TestLeader();
  const listCommands = () =>
    findProblems(world.state, world.now).flatMap(({ id, command }) => (id.startsWith("rotation/") ? command : []));
  const spec = { Name: "key", Labels, Data: btoa("old") };
  const createUser = (service: string, secret: SecretOrConfigSpec): void => {
    world.mustRun({ kind: "createSecret", spec: secret });
    const id = [...world.state.secrets()].find((row) => row.spec.Name === secret.Name)?.id;
    world.mustRun({ kind: "createService", spec: serviceSpec(service, [`secret=${id}:${secret.Name}`]) });
  };
  createUser("web", spec);
  expect(listCommands()).toEqual([]);
  createUser("api", toVersion({ ...spec, Data: btoa("new") }, "key.2"));
  expect(listCommands()).toEqual(isReported ? ["skein secret rotate --resume key.2"] : []);
});
