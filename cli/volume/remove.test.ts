import { expect, onTestFinished, test } from "vitest";
import { skein } from "../test/session.ts";
import { startStub } from "../test/stub.ts";

test("does not mistake the copy of a waiting move for the copy that it has removed", async () => {
  const stub = await startStub();
  onTestFinished(() => stub.stop());
  const states = ["abandoned", "abandoned", "reserved"];
  stub.state.respond = ({ method }) => ({
    status: 200,
    json: method === "GET" ? [{ Name: "data", State: states.shift() ?? "current" }] : { Effects: [] },
  });
  const outcome = await skein(["volume", "rm", "data", "--node", "w1"], { host: stub.host });
  expect([outcome, states]).toEqual([{ exitCode: 0, stdout: "data\n", stderr: "" }, []]);
});
