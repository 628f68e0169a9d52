import { expect, test } from "vitest";
import { parseServiceSpec } from "../../../model/parse/service-spec.ts";
import { keepExtensionLabels } from "./extension-labels.ts";

const spec = parseServiceSpec({
  Name: "shop_web",
  Labels: { "com.docker.stack.namespace": "shop", "com.docker.stack.image": "web" },
  TaskTemplate: { ContainerSpec: { Image: "web" }, Networks: [{ Target: "monitoring" }] },
});

/** Without `services`, the request comes from the docker CLI. */
function deploy(composeFile, services) {
  // The CLI of 0.3 sends this query if it deploys the services itself.
  const query = services && { stackNames: Object.keys(services).sort().join() };
  const call = {
    method: "POST",
    query: new URLSearchParams(query),
    headers: services ? { "idempotency-key": "1" } : {},
  };
  const service = { meta: {}, composeFile, spec: { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks: [] } } };
  return keepExtensionLabels({ network: () => undefined }, call, spec, service).composeFile;
}

test("keeps a DNS name reserved after its service is renamed, and after a deploy with the docker CLI", () => {
  const renamed = deploy(deploy(undefined, { web: {}, db: {} }), { web: {}, postgres: {} });
  expect(renamed.names).toEqual(["postgres", "web", "db"]);
  expect(deploy(renamed, { web: {}, postgres: {} })).toEqual(renamed);
  expect(deploy(renamed, undefined)).toEqual(renamed);
});
