import { expect, test } from "vitest";
import type { NodeClient } from "../../../model/node/query.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { ChannelRelay } from "./channels.ts";

test("names the target node when its session closes while a channel opens", async () => {
  const { signal } = new AbortController();
  const { world } = new ScenarioRunner({});
  let client: NodeClient | undefined = {
    supports: () => true,
    sendQuery: async () => {
      client = undefined;
      throw new SkeinError("UNAVAILABLE", { reason: "the node is no longer reachable" });
    },
  };
  const port = { features: [], view: () => world.state, queryClientOf: () => client, mint: () => "id", signal };
  const relay = new ChannelRelay({ ...port, self: asId("m2") });
  await expect(relay.open(asId("m1"), { kind: "test", body: null }, signal)).rejects.toThrow(
    "node m1 is not reachable",
  );
});
