import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { SkeinError } from "../../base/error.ts";
import { FakeEndpoint } from "./test/fake-endpoint.ts";

let endpoint: FakeEndpoint;
/** Records whether the quorum check ran before or after the rows were read. `leads` is the check's result. */
let asked: string[];
let leads: boolean;

beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  asked = [];
  leads = true;
  const { manager, node } = endpoint;
  const confirm = (): Promise<boolean> => {
    asked.push("after");
    return Promise.resolve(leads);
  };
  node.presumed = { manager, confirm };
  const usual = node.route;
  node.route = () => {
    asked.push("before");
    return usual();
  };
});
afterEach(() => endpoint.stop());

const secret = { Name: "s1", Labels: {}, Data: "YQ==" };

describe("a write on an unconfirmed leader", () => {
  test("needs no quorum check because its commit confirms leadership", async () => {
    const reply = await endpoint.post("/secrets/create", secret);
    expect(reply.status).toBe(201);
    expect(asked).toEqual([]);
    expect(endpoint.manager.commands.map(({ kind }) => kind)).toEqual(["createSecret"]);
  });

  test("confirms leadership with a quorum before returning an error raised before submission", async () => {
    const reply = await endpoint.send("DELETE", "/secrets/none", undefined, {});
    expect(reply.status).toBe(404);
    expect(asked).toEqual(["after"]);
  });

  test("is retried from scratch when the leader turns out to be stale", async () => {
    leads = false;
    const reply = await endpoint.send("DELETE", "/secrets/none", undefined, {});
    expect(reply.status).toBe(404);
    expect(asked).toEqual(["after", "before"]);
    expect(endpoint.manager.commands).toEqual([]);
  });

  test("is not retried when the commit rejects it", async () => {
    leads = false;
    endpoint.manager.answer = () => {
      throw new SkeinError("OUTCOME_UNKNOWN", {});
    };
    const reply = await endpoint.post("/secrets/create", secret);
    expect(reply.status).toBe(503);
    expect(asked).toEqual([]);
    expect(endpoint.manager.commands).toHaveLength(1);
  });
});

test("confirms leadership before a read", async () => {
  await endpoint.get("/secrets");
  expect(asked).toEqual(["before"]);
});

test("takes the normal path on a manager that is not the leader", async () => {
  endpoint.node.presumed = undefined;
  await endpoint.post("/secrets/create", secret);
  expect(asked).toEqual(["before"]);
});
