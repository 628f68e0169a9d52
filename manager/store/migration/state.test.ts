import { expect, test } from "vitest";
import { omit } from "../../../base/collections.ts";
import { getTaskPort } from "../../../model/http/route-ports.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { asId } from "../../../model/shared/id.ts";
import { listFencedAddresses } from "../../assign/fenced-addresses.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { createDraft } from "../draft.ts";
import { migrateState } from "./state.ts";

function createOldDraft(...lines: string[]) {
  const script = new ScenarioRunner();
  for (const line of lines) script.run(line);
  const draft = createDraft(script.world.state);
  draft.put("cluster", { ...draft.cluster(), format: 1 });
  return draft;
}

test("runs only once", () => {
  const draft = createOldDraft("create web", "work");
  migrateState(draft, 0);
  expect(draft.cluster()?.format).toBe(2);
  const next = createDraft(draft);
  migrateState(next, 0);
  expect(next.changes()).toEqual([]);
});

test("stops blocking the addresses of an abandoned task that another task has received", () => {
  const draft = createOldDraft("network net", "create web network=net", "work");
  const [owner] = draft.tasks();
  const own = { ...owner.attachments[0], address: "10.0.99.9/24" };
  draft.put("task", { ...owner, id: asId("old"), isAbandoned: true, attachments: [...owner.attachments, own] });
  migrateState(draft, 0);
  expect(listFencedAddresses(draft, owner.nodeId)).toEqual([{ networkId: own.networkId, address: "10.0.99.9" }]);
});

test("records the route port of the tasks that an update has yet to replace", () => {
  const draft = createOldDraft(
    "create web",
    "work",
    "update web skein.http.host=web.test skein.http.port=80",
    "update web image=web:2 skein.http.port=8080",
  );
  const { id } = draft.serviceByName("web");
  draft.put("service", omit(draft.service(id), ["olderRoutePorts"]));
  migrateState(draft, 0);
  const service = draft.service(id);
  const [route] = getServiceSettings(service.spec).routes;
  const oldTask = draft.tasksOfService(id).find(({ specVersion }) => specVersion === 1);
  expect([route.port, getTaskPort(service, route, oldTask)]).toEqual([8080, 80]);
});
