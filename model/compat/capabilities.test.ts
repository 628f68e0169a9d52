import { expect, test } from "vitest";
import { parseDescription } from "../parse/node-message.ts";
import { mapCapabilityFlags } from "./capabilities.ts";

test("keeps reporting and storing the flags that a leader with version 0.3 reads", () => {
  expect(parseDescription(Buffer.from(JSON.stringify(mapCapabilityFlags(true))))).toMatchObject({
    canLock: true,
    followsRoot: true,
    holdsUpdates: true,
    hasLocalNetworks: true,
    hasSecretEnv: true,
    hasRouteOptions: true,
    hasStackRevisions: true,
    hasStandby: true,
    hasStandbySelection: true,
    hasOneOffTasks: true,
    hasLeaderRelay: true,
    hasPublicDns: true,
  });
});
