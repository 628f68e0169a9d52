import { beforeAll, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { execute } from "../../../manager/control/control.ts";
import type { ManagerFeature } from "../../../manager/features/feature.ts";
import { managerFeature } from "../../../manager/features/upgrades/manager.ts";
import type { LeaderPort } from "../../../manager/io/controller/controller.ts";
import { runOperation } from "../../../manager/io/controller/node-operations.ts";
import { NodeQueryClient } from "../../../manager/io/dispatcher/node-queries.ts";
import { createDraft } from "../../../manager/store/draft.ts";
import type { State } from "../../../manager/store/state.ts";
import { getVolumeStoreBinding } from "../../../manager/volume/copies.ts";
import { type Node, versionLabel } from "../../../model/node/node.ts";
import { findUnsupportedWork } from "../../../model/node/version.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { loadFixture } from "../../releases/fixture.ts";

/* All nodes of the fixture run the previous version. */

const { signal } = new AbortController();
let state: State;
let node: Node;

beforeAll(async () => {
  ({ state } = await loadFixture("72a693a"));
  node = assertPresent([...state.nodes()][0], "a node");
});

/** A feature that has no version check of its own. */
const newFeature: ManagerFeature = {
  commands: {},
  assignments: { extendTask: (_view, _service, _task, item) => ({ ...item, newProtection: true }) },
};

interface Update {
  readonly name?: string;
  readonly features?: readonly ManagerFeature[];
  readonly changeNode?: (row: Node) => Node;
  readonly changeSpec?: (spec: ServiceSpec) => ServiceSpec;
}

function update({ name = "anonymous", features = [newFeature], changeNode = (row) => row, changeSpec }: Update): void {
  const draft = createDraft(state);
  for (const row of state.nodes()) draft.put("node", changeNode(row));
  const { id, meta, spec: before } = getRequestedService(assertPresent(state.serviceByName(name), "the service"));
  const spec = changeSpec?.(before) ?? { ...before, TaskTemplate: { ...before.TaskTemplate, ForceUpdate: 9 } };
  const context = {
    now: meta.updatedAt,
    mint: () => asId<never>("new"),
    voters: [],
    features: [managerFeature, ...features],
  };
  execute(
    draft,
    { kind: "updateService", id, version: meta.version, spec, registryAuthFrom: "spec", rollback: false },
    context,
  );
}

test("rejects the replacement of a task whose older node would ignore a new field", () => {
  expect(() => update({})).toThrow(/runs Skein 0.4, which would ignore .*newProtection.*skein machine upgrade/);
});

test.each<[string, Update]>([
  ["the task has no new field", { features: [] }],
  ["the older node is down", { changeNode: (row) => ({ ...row, status: { ...row.status, state: "down" } }) }],
  [
    "the node is upgraded",
    {
      changeNode: (row) => ({
        ...row,
        description: { ...assertPresent(row.description, "a description"), engineLabels: { [versionLabel]: "0.5.0" } },
      }),
    },
  ],
  ["it only scales", { changeSpec: (spec) => ({ ...spec, Mode: { Replicated: { Replicas: 2 } } }) }],
])("accepts an update if %s", (_, options) => {
  expect(() => update(options)).not.toThrow();
});

const withEnv = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Env: ["NEW=1"] } },
});

test.each(["saved", "host-path"])("rejects an update of %s, whose node would not check for other writers", (name) => {
  expect(() => update({ name, features: [], changeSpec: withEnv })).toThrow(/other writers.*skein machine upgrade/);
});

test.each<[string, Update]>([
  ["is a forced restart", {}],
  [
    "allows several writers",
    { changeSpec: (spec) => withEnv({ ...spec, Labels: { ...spec.Labels, "skein.volume-sharing": "on" } }) },
  ],
])("accepts an update of a service with data if it %s", (_, options) => {
  expect(() => update({ name: "host-path", features: [], ...options })).not.toThrow();
});

test("sends an older node no query and no operation with a new field", async () => {
  const sent: unknown[] = [];
  const client = new NodeQueryClient((question) => sent.push(question));
  client.open(["volume-usage"], node.description);
  const message = { volumes: [{ name: "data", newPath: "/srv" }] };
  await expect(client.sendQuery("volume-usage", message, signal)).rejects.toThrow("newPath");
  const port = { view: () => state, openChannel: () => sent.push("channel") } as unknown as LeaderPort;
  await expect(runOperation(port, node.id, { channel: "standby", operation: message }, signal)).rejects.toThrow(
    "newPath",
  );
  await expect(client.sendQuery("volume-usage", { names: ["/srv"] }, signal)).rejects.toThrow("a host path");
  expect(sent).toEqual([]);
});

test("holds nothing back for empty fields or the keys of labels", () => {
  const message = { names: ["data"], newPaths: [], isNew: false, labels: { custom: "1" } };
  expect(findUnsupportedWork(node.description, message)).toBeUndefined();
});

test.each([
  ["0.4.0", 0],
  ["0.5.0", 1],
])("lists a host path among a task's volumes only for an upgraded node (%s)", (version, count) => {
  const { id } = assertPresent(state.serviceByName("host-path"), "the service");
  const task = assertPresent(state.tasksOfService(id)[0], "a task");
  const row = assertPresent(state.node(assertPresent(task.nodeId, "its node")), "that node");
  const draft = createDraft(state);
  const description = { ...assertPresent(row.description, "a description"), engineLabels: { [versionLabel]: version } };
  draft.put("node", { ...row, description });
  expect(getVolumeStoreBinding(draft, task, row.id).expectedVolumes).toHaveLength(count);
});
