import { expect, test } from "vitest";
import type { Caller, Grant } from "../../../model/cluster/access.ts";
import { asId } from "../../../model/shared/id.ts";
import { rejectRevokedCaller } from "./revoked-caller.ts";

const view = { grants: () => [{ id: "current", renewedIds: ["renewed"] }] as unknown as Grant[] };
const check = (ids: Partial<Caller>) => () => rejectRevokedCaller(view, { name: "ann", role: "admin", ...ids });

test("rejects a forwarded call only if its grant or session has been revoked", () => {
  for (const ids of [{}, { grantId: asId<"grant">("current") }, { grantId: asId<"grant">("renewed") }])
    expect(check(ids)).not.toThrow();
  expect(check({ grantId: asId("gone") })).toThrow("revoked");
  expect(check({ grantId: asId("current"), sessionId: asId("gone") })).toThrow("revoked");
});
