import { expect, test } from "vitest";
import { getUpdateOrder } from "../../../model/labels/update-order.ts";
import { parseServiceSpec } from "../../../model/parse/service-spec.ts";
import { getFailureAction } from "../../../model/service/failure-action.ts";
import { convertService } from "../convert/service.ts";

const parse = (fields: object) =>
  parseServiceSpec({
    Name: "web",
    TaskTemplate: { ContainerSpec: { Image: "web:1" } },
    EndpointSpec: { Ports: [{ TargetPort: 80 }] },
    ...fields,
  });

test("applies the defaults to the configs that docker stack deploy sends without an order or an action", () => {
  const config = { Parallelism: 2, MaxFailureRatio: 0, Order: "" };
  const spec = parse({ UpdateConfig: config, RollbackConfig: config });
  const orders = [spec.UpdateConfig, spec.RollbackConfig].map((each) => getUpdateOrder(spec, each));
  expect([getFailureAction(spec), ...orders]).toEqual(["rollback", "start-first", "start-first"]);
});

test("gives the docker CLI configs to start from, so that it does not fill in Swarm's defaults", () => {
  const meta = { version: 1, createdAt: 0, updatedAt: 0 };
  const service = { id: "s", meta, spec: parse({}), specVersion: 1, endpoint: { ports: [], virtualIps: [] } } as never;
  const config = { Parallelism: 1, MaxFailureRatio: 0 };
  const { UpdateConfig, RollbackConfig } = convertService(service, { isForDockerCli: true }).Spec;
  expect([UpdateConfig, RollbackConfig]).toEqual([config, config]);
  expect(convertService(service).Spec.UpdateConfig).toBeUndefined();
});
