import { describe, expect, test } from "vitest";
import type { Cluster } from "../../model/cluster/cluster.ts";
import type { Node, Role } from "../../model/node/node.ts";
import { asId } from "../../model/shared/id.ts";
import { getOrganizationalUnit, parseIdentity } from "./identity.ts";
import { decideIssuance, type IssueRequest, requireNotRemoved } from "./issue.ts";
import { createJoinToken, deriveJoinToken, parseJoinToken } from "./join-token.ts";
import { dayMs, getNodeValidity, getRenewalRetryDelayMs, getRenewalTime } from "./renewal.ts";

const now = 1_800_000_000_000;
const tokens = {
  worker: createJoinToken("root", new Uint8Array(16)),
  manager: createJoinToken("root", new Uint8Array(16).fill(1)),
};
const removed = [{ id: asId<"node">("gone"), until: now + dayMs }];
// The code under test reads only these fields.
const cluster = { joinTokens: tokens, removedNodes: removed } as unknown as Cluster;
const row = (id: string, requested: Role): Node => ({ id, spec: { Role: requested } }) as unknown as Node;
const caller = (id: string, role: Role) => ({ nodeId: asId<"node">(id), role, clusterId: asId<"cluster">("c") });
const request = (part: Partial<IssueRequest>) => decideIssuance({ cluster, now, token: "", ...part });

describe("certificate issuance", () => {
  test("assigns a joining node the role of its join token", () => {
    expect(request({ token: tokens.manager })).toEqual({ kind: "join", role: "manager" });
    expect(request({ token: tokens.worker })).toEqual({ kind: "join", role: "worker" });
  });

  test("grants the role and labels of a derived join token until the token expires or its parent token is rotated", () => {
    const derivedTokens = [{ id: "t1", role: "worker", labels: { zone: "b" }, expiresAt: now + 1 }] as const;
    const token = deriveJoinToken(tokens.worker, "t1");
    const valid = { cluster: { ...cluster, derivedTokens }, token };
    expect(parseJoinToken(token).digest).toBe(parseJoinToken(tokens.worker).digest);
    expect(request(valid)).toEqual({ kind: "join", role: "worker", labels: { zone: "b" } });
    expect(() => request({ ...valid, now: now + 1 })).toThrow("the join token expired at 2027-");
    const joinTokens = { ...tokens, worker: createJoinToken("root", new Uint8Array(16).fill(2)) };
    for (const change of [
      { cluster: { ...valid.cluster, joinTokens } },
      { cluster },
      { token: deriveJoinToken(token, "t1") },
    ])
      expect(() => request({ ...valid, ...change })).toThrow("A valid join token is necessary");
  });

  test("renews a certificate with the same node ID and the node's current desired role", () => {
    const response = request({ caller: caller("n1", "worker"), node: row("n1", "manager") });
    expect(response).toEqual({ kind: "renew", nodeId: "n1", role: "manager" });
  });

  test("rejects a caller with neither a token nor a certificate", () => {
    expect(() => request({})).toThrow("a join token or a valid certificate is required");
  });

  test("rejects a removed node for as long as its certificate could be valid", () => {
    expect(() => requireNotRemoved(cluster, asId("gone"), now)).toThrow("was removed");
    expect(() => requireNotRemoved(cluster, asId("gone"), now + dayMs)).not.toThrow();
  });

  test("rejects a renewal for an unknown or mismatched node", () => {
    expect(() => request({ caller: caller("n1", "worker") })).toThrow("is not part of this swarm");
    expect(() => request({ caller: caller("n1", "worker"), node: row("n2", "manager") })).toThrow(
      "is not part of this swarm",
    );
  });
});

describe("certificate identities", () => {
  test("parses the identity from a certificate's subject", () => {
    const subject = { CN: "n1", OU: getOrganizationalUnit("manager"), O: "c1" };
    expect(parseIdentity(subject)).toEqual({ nodeId: "n1", role: "manager", clusterId: "c1" });
  });

  test.each([
    { CN: "n1", OU: "swarm-root", O: "c1" },
    { CN: "n1", OU: ["swarm-worker", "swarm-manager"], O: "c1" },
    { CN: "", OU: "swarm-worker", O: "c1" },
    { OU: "swarm-worker", O: "c1" },
  ])("returns no identity when the certificate's subject is invalid: %j", (subject) => {
    expect(parseIdentity(subject)).toBeUndefined();
  });
});

describe("certificate renewal", () => {
  test("schedules renewal between 50% and 80% of the validity period", () => {
    const validity = getNodeValidity(now, 0);
    const length = validity.notAfter - validity.notBefore;
    expect(length).toBe(90 * dayMs + 3_600_000);
    expect(getRenewalTime(validity, 0)).toBe(validity.notBefore + length * 0.5);
    expect(getRenewalTime(validity, 0.999_999)).toBeLessThan(validity.notBefore + length * 0.8);
  });

  test("increases the renewal retry delay from five seconds up to one hour", () => {
    expect([0, 1, 2, 20].map(getRenewalRetryDelayMs)).toEqual([5_000, 10_000, 20_000, 3_600_000]);
  });

  test("uses the cluster's certificate expiry setting", () => {
    expect(getNodeValidity(now, 3_600_000 * 1_000_000).notAfter).toBe(now + 3_600_000);
  });
});
