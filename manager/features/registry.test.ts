import { expect, onTestFinished, test } from "vitest";
import type { Labels } from "../../model/cluster/meta.ts";
import { FakeEndpoint } from "../api/test/fake-endpoint.ts";
import { sample } from "../api/test/fake-manager.ts";
import { listWorkToSuspend } from "../control/cluster/restore.ts";
import { managerFeatures } from "../control/test/features.ts";
import { createDraft } from "../store/draft.ts";
import { createState } from "../store/state.ts";

test("adds the status of features to listed and inspected services", async () => {
  const endpoint = await FakeEndpoint.start();
  onTestFinished(() => endpoint.stop());
  const state = { follow: { rolledBack: ["sha256:1"] }, scale: { asked: 1, chosen: { at: 0, reason: "high load" } } };
  endpoint.manager.put("service", sample.service("svcone", sample.spec("web"), state));
  const status = { FollowStatus: { RolledBack: ["sha256:1"] }, AutoscaleStatus: { Message: "high load" } };
  expect((await endpoint.get("/services/web")).value).toMatchObject(status);
  expect((await endpoint.get("/services")).value).toMatchObject([status]);
});

test.each<[Labels, readonly object[]]>([
  [{}, []],
  [{ "skein.follow": "5m" }, [{ SuspendedFollow: true }]],
  [{ "skein.http.host": "shop.example.com", "skein.http.port": "80" }, [{ SuspendedOrders: true }]],
])("lists the work that a restore suspends for a service with the labels %j", (Labels, expected) => {
  const draft = createDraft(createState());
  const TaskTemplate = { ...sample.spec("web").TaskTemplate, ContainerSpec: { Image: "web:1" } };
  draft.put("service", sample.service("svcone", sample.spec("web", { Labels, TaskTemplate })));
  expect(listWorkToSuspend(draft, managerFeatures)).toEqual(expected);
});
