import { afterEach, beforeEach, expect, test } from "vitest";
import type { Caller } from "../../../model/cluster/access.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

const getLabels = (stack: string) => ({ "com.docker.stack.namespace": stack });
const authenticate = (stack: string): Caller => ({ name: "ci", role: "deploy", stacks: [stack] });

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.manager.put("service", sample.service("bankdb", sample.spec("bank_db", { Labels: getLabels("bank") })));
  endpoint.node.rows = endpoint.manager.view();
});
afterEach(() => endpoint.stop());

test.each([
  ["CONFLICT", 409],
  ["PRECONDITION", 400],
  ["FORBIDDEN", 403],
  ["UNKNOWN", 500],
] as const)("keeps the HTTP status of a redacted error: %s", async (code, status) => {
  endpoint.caller = authenticate("shop");
  endpoint.manager.nextResult = () => {
    throw new SkeinError(code, { reason: "port 80 is taken by 'bank_db' (bankdb), its task bank_db.1 runs" });
  };
  const reply = await endpoint.post("/secrets/create", { Name: "shop_key", Labels: getLabels("shop"), Data: "YQ==" });
  expect(reply.status).toBe(status);
  expect(reply.text).toContain("port 80 is taken by '(of another stack)' ((of another stack)), its task (of another");
  expect(reply.text).not.toContain("bank");
});

test.each([
  ["GET", "/services/NAME"],
  ["GET", "/services/NAME/logs?stdout=1"],
  ["GET", "/networks/NAME"],
  ["DELETE", "/services/NAME"],
  ["POST", "/services/create"],
])("reports an object of another stack as not found: %s %s", async (method, path) => {
  endpoint.caller = authenticate("shop");
  const labels = { Labels: getLabels("bank") };
  const json = { "content-type": "application/json" };
  endpoint.manager.put("network", sample.network("banknet", "bank_db", { spec: labels }));
  const [hidden, nothing] = await Promise.all(
    ["bank_db", "nothing"].map(async (name) => {
      const TaskTemplate = { ContainerSpec: { Image: "busybox" }, Networks: [{ Target: name }] };
      const body = method === "POST" ? { Name: "shop_web", Labels: getLabels("shop"), TaskTemplate } : undefined;
      const { status, text } = await endpoint.send(method, path.replace("NAME", name), body, json);
      return { status, text: text.replace(name, "NAME") };
    }),
  );
  expect(hidden).toEqual(nothing);
});

test.each([
  ["shop", "remove", { name: "web", ...getLabels("shop") }],
  ["bank", "create", { name: "web", ...getLabels("bank") }],
])(
  "sends an event to both stacks when a service moves from one stack to another (stack %s, %s event)",
  async (stack, Action, Attributes) => {
    endpoint.caller = authenticate(stack);
    const reply = await endpoint.open("GET", "/events");
    const before = sample.service("web", sample.spec("web", { Labels: getLabels("shop") }));
    const row = sample.service("web", sample.spec("web", { Labels: getLabels("bank") }));
    endpoint.manager.emitChange({ change: { table: "service", id: "web", row }, before, at: sample.at });
    for await (const line of reply) {
      expect(JSON.parse(String(line))).toMatchObject({ Type: "service", Action, Actor: { ID: "web", Attributes } });
      break;
    }
  },
);

test("hides other stacks' services in scheduling explanations", async () => {
  endpoint.caller = authenticate("shop");
  endpoint.manager.put("service", sample.service("shopweb", sample.spec("shop_web", { Labels: getLabels("shop") })));
  const [nodeFit] = endpoint.manager.explain(sample.service("x", sample.spec("x")));
  endpoint.manager.explain = () => (nodeFit === undefined ? [] : [{ ...nodeFit, reasons: ["beside bank_db"] }]);
  const { text } = await endpoint.get("/skein/v1/services/shop_web/explain");
  expect(text).toContain("beside (of another stack)");
});

/**
 * Adds a service without a log driver to the "shop" stack. Its task and its container "c1" use the swarm's default log
 * driver.
 */
function runWithLogDriver(LogDriver: { readonly Name: string; readonly Options: Record<string, string> }): void {
  const service = sample.service("shopweb", sample.spec("shop_web", { Labels: getLabels("shop") }));
  const task = { ...sample.task("t1", service), serviceLabels: getLabels("shop") };
  endpoint.manager.put("service", service);
  endpoint.manager.put("task", { ...task, spec: { ...task.spec, LogDriver } });
  endpoint.node.rows = endpoint.manager.view();
  const Config = { Labels: { "com.docker.swarm.task.id": "t1" }, Env: ["MODE=own"] };
  const HostConfig = { LogConfig: { Type: LogDriver.Name, Config: LogDriver.Options } };
  endpoint.engine.replyTo = () => ({ status: 200, value: { Id: "c1", Config, HostConfig } });
  endpoint.caller = authenticate("shop");
}

test("allows exec for the deploy role regardless of the default log driver", async () => {
  runWithLogDriver({ Name: "awslogs", Options: {} });
  expect(await endpoint.post("/containers/c1/exec", { Cmd: ["true"] })).toMatchObject({ status: 200 });
});

test("hides a token in the default log options from the deploy role", async () => {
  runWithLogDriver({ Name: "splunk", Options: { "splunk-token": "opal" } });
  for (const path of ["/tasks", "/tasks/t1", "/containers/c1/json"]) {
    expect((await endpoint.get(path)).text, path).toContain('"splunk-token":""');
  }
  expect((await endpoint.get("/containers/c1/json")).text).toContain("MODE=own");
});

test("lets the deploy role see the log options that are set in the service spec", async () => {
  const LogDriver = { Name: "json-file", Options: { "max-size": "1m" } };
  runWithLogDriver(LogDriver);
  const spec = sample.spec("shop_web", { Labels: getLabels("shop") });
  const TaskTemplate = { ...spec.TaskTemplate, LogDriver };
  endpoint.manager.put("service", sample.service("shopweb", { ...spec, TaskTemplate }));
  expect((await endpoint.get("/tasks/t1")).value).toMatchObject({ Spec: { LogDriver } });
});

test("does not reveal whether a name exists in another stack when an error repeats that name", async () => {
  endpoint.caller = authenticate("shop");
  endpoint.manager.put("network", sample.network("shared", "bank_shared"));
  const getError = async (name: string): Promise<string> => {
    endpoint.manager.nextResult = () => {
      throw new SkeinError("PRECONDITION", { reason: `backup target ${name} does not exist` });
    };
    return (await endpoint.post("/secrets/create", { Name: "shop_key", Labels: getLabels("shop"), Data: "YQ==" })).text;
  };
  for (const suffix of ["", ".1", "-x", "/x"])
    expect(await getError(`bank_db${suffix}`)).toBe(await getError(`bank_absent${suffix}`));
  for (const name of ["shop_db", "bank_shared", "bank.example.com"]) expect(await getError(name)).toContain(name);
});
