import { afterEach, beforeEach, expect, test } from "vitest";
import { FakeEndpoint } from "../test/fake-endpoint.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
});
afterEach(() => endpoint.stop());

const body = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "busybox" } } };

test("moves the deprecated Networks field to the task template", async () => {
  const taken = async (more: object): Promise<unknown> => {
    await endpoint.post("/services/create", { ...body, Networks: [{ Target: "old" }], ...more });
    const command = endpoint.manager.commands.at(-1);
    return command?.kind === "createService" ? [command.spec.Networks, command.spec.TaskTemplate.Networks] : undefined;
  };
  expect(await taken({})).toEqual([undefined, [{ Target: "old" }]]);
  const Networks = [{ Target: "new" }];
  expect(await taken({ TaskTemplate: { ContainerSpec: { Image: "a" }, Networks } })).toEqual([undefined, Networks]);
});

test("drops fields that the requested API version does not support", async () => {
  const spec = {
    ...body,
    TaskTemplate: {
      ContainerSpec: { Image: "a", Sysctls: { "net.a": "1" }, CapabilityAdd: ["CHOWN"], OomScoreAdj: 5 },
      Placement: { MaxReplicas: 2 },
    },
  };
  const taken = async (version: string): Promise<unknown> => {
    await endpoint.post(`/${version}/services/create`, spec);
    const command = endpoint.manager.commands.at(-1);
    return command?.kind === "createService" ? command.spec.TaskTemplate : undefined;
  };
  expect(await taken("v1.39")).toMatchObject({ ContainerSpec: { Image: "a" }, Placement: {} });
  expect(await taken("v1.40")).toEqual(
    expect.objectContaining({
      ContainerSpec: { Image: "a", Sysctls: { "net.a": "1" } },
      Placement: { MaxReplicas: 2 },
    }),
  );
  expect(await taken("v1.50")).toMatchObject(spec.TaskTemplate);
});
