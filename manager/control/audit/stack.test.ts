import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { asId } from "../../../model/shared/id.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";

const by = "alice";

function run(leader: TestLeader, ...commands: readonly Command[]): readonly string[] {
  for (const command of commands) {
    const [result] = leader.turn([{ ...command, by }]).results;
    if (result instanceof Error) leader.mustRun({ kind: "noteRefusal", refused: command, reason: result.message, by });
  }
  return [...leader.state.auditBatches()].flatMap(({ changes }) =>
    changes.map(({ asked, stack = "none", refused }) => `${asked}: ${stack}${refused ? ", rejected" : ""}`),
  );
}

test("records the stack from an object's labels, and not from its name", () => {
  const leader = new TestLeader();
  const spec = serviceSpec("web", [`label=${stackLabel}:shop--pr1`]);
  run(leader, { kind: "createService", spec }, { kind: "createService", spec });
  const { id } = assertPresent(leader.state.serviceByName("web"), "the service");
  const request = { by, asked: "DELETE /services/web", reason: "denied", count: 1 };
  const records = run(
    leader,
    { kind: "createSecret", spec: { Name: "db_password", Labels: {}, Data: "YQ==" } },
    { kind: "noteRefusedRequests", requests: [request, { ...request, asked: "POST /skein/v1/stacks/bank/deploy" }] },
    { kind: "moveService", id, nodeId: asId("unknown") },
    { kind: "removeService", id },
  );
  expect(records.toSorted()).toEqual([
    "DELETE /services/web: shop--pr1, rejected",
    "POST /skein/v1/stacks/bank/deploy: bank, rejected",
    "secret create db_password: none",
    "service create web: shop--pr1",
    "service create web: shop--pr1, rejected",
    "service move web: shop--pr1, rejected",
    "service rm web: shop--pr1",
  ]);
});

test("records a changed secret as a rejection only if the client did not just compare the content", () => {
  const leader = new TestLeader();
  const spec = { Name: "key", Labels: {}, Data: "YQ==" };
  const created = run(leader, { kind: "createSecret", spec });
  const { id, meta } = assertPresent([...leader.state.secrets()][0], "the secret");
  const update = { kind: "updateSecret", id, version: meta.version, spec: { ...spec, Data: "Yg==" } } as const;
  expect(run(leader, { ...update, isComparison: true })).toEqual(created);
  expect(run(leader, update)).toContain("secret update key: none, rejected");
});
