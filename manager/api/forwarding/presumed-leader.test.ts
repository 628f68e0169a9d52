import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { SkeinError } from "../../../model/shared/error.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";

let endpoint: FakeEndpoint;
/**
 * For each quorum check, records whether it ran before or after the cluster state was read. The variable `isLeader`
 * sets the result of the check.
 */
let quorumChecks: string[];
let isLeader: boolean;

beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  quorumChecks = [];
  isLeader = true;
  const { manager, node } = endpoint;
  const confirm = (): Promise<boolean> => {
    quorumChecks.push("after");
    return Promise.resolve(isLeader);
  };
  node.presumed = { manager, confirm };
  const usual = node.route;
  node.route = () => {
    quorumChecks.push("before");
    return usual();
  };
});
afterEach(() => endpoint.stop());

const secret = { Name: "s1", Labels: {}, Data: "YQ==" };

describe("a write on a leader that has not confirmed its leadership", () => {
  test("skips the quorum check when the write's commit confirms leadership", async () => {
    const reply = await endpoint.post("/secrets/create", secret);
    expect(reply.status).toBe(201);
    expect(quorumChecks).toEqual([]);
    expect(endpoint.manager.commands.map(({ kind }) => kind)).toEqual(["createSecret"]);
  });

  test("confirms leadership before returning a 404 error", async () => {
    const reply = await endpoint.send("DELETE", "/secrets/none", undefined, {});
    expect(reply.status).toBe(404);
    expect(quorumChecks).toEqual(["after"]);
  });

  test("retries the write when the manager has lost leadership", async () => {
    isLeader = false;
    const reply = await endpoint.send("DELETE", "/secrets/none", undefined, {});
    expect(reply.status).toBe(404);
    expect(quorumChecks).toEqual(["after", "before"]);
    expect(endpoint.manager.commands).toEqual([]);
  });

  test("does not retry the write when the submitted command is rejected", async () => {
    isLeader = false;
    endpoint.manager.nextResult = () => {
      throw new SkeinError("OUTCOME_UNKNOWN", {});
    };
    const reply = await endpoint.post("/secrets/create", secret);
    expect(reply.status).toBe(503);
    expect(quorumChecks).toEqual([]);
    expect(endpoint.manager.commands).toHaveLength(1);
  });
});

test("confirms leadership before a read", async () => {
  await endpoint.get("/secrets");
  expect(quorumChecks).toEqual(["before"]);
});

test("falls back to normal request handling for a write on a manager that is not the leader", async () => {
  endpoint.node.presumed = undefined;
  await endpoint.post("/secrets/create", secret);
  expect(quorumChecks).toEqual(["before"]);
});
