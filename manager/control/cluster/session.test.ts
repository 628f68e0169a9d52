import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import type { Grant } from "../../../model/cluster/access.ts";
import type { GrantId } from "../../../model/shared/id.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";

const pipelineGrant = {
  name: "ci",
  role: "deploy",
  credential: { kind: "oidc", digest: "" },
  oidc: { issuer: "https://ci.example.com", claims: { sub: "a" }, isPipeline: true },
} as const;

function putGrant(leader: TestLeader, more: Partial<Grant> = {}): GrantId {
  leader.mustRun({ kind: "putGrant", grant: { ...pipelineGrant, ...more } });
  return assertPresent([...leader.state.grants()].at(-1), "the grant").id;
}

function signIn(leader: TestLeader, grantId: GrantId, name: string, digest: string): void {
  leader.mustRun({
    kind: "startSession",
    session: { grantId, name, subject: "a", credential: { kind: "token", digest } },
  });
}

const listSessions = (leader: TestLeader): Grant[] => [...leader.state.grants()].filter(({ session }) => session);

test("a session does not outlast its grant, and is deleted at a later sign-in", () => {
  const leader = new TestLeader();
  const expiresAt = leader.now + 60_000;
  signIn(leader, putGrant(leader, { expiresAt }), "ci:a", "1");
  expect(listSessions(leader)).toMatchObject([{ expiresAt }]);
  leader.now = expiresAt;
  signIn(leader, putGrant(leader, { name: "other" }), "other:a", "2");
  expect(listSessions(leader)).toMatchObject([{ name: "other:a" }]);
});

test("a user with too many sessions loses only the user's oldest session", () => {
  const leader = new TestLeader();
  const id = putGrant(leader);
  for (let index = 0; index < 52; index += 1) {
    leader.now += 1;
    signIn(leader, id, index === 0 ? "ci:a" : "ci:b", String(index));
  }
  const digests = listSessions(leader).map(({ credential }) => credential.digest);
  expect([digests.length, ...digests.slice(0, 2)]).toEqual([51, "0", "2"]);
});

test("rejects a session for a grant that was revoked during the sign-in", () => {
  const leader = new TestLeader();
  const id = putGrant(leader);
  leader.mustRun({ kind: "removeGrant", id });
  expect(() => signIn(leader, id, "ci:a", "1")).toThrow("sign in again");
});

test("revoking an email address removes the grants for that address, but keeps the grant of a group", () => {
  const leader = new TestLeader();
  const grantTo = (name: string, claims: Record<string, string>): GrantId =>
    putGrant(leader, { name, oidc: { ...pipelineGrant.oidc, claims: { sub: "a", ...claims } } });
  const id = grantTo("bob", { email: "bob@example.com" });
  signIn(leader, grantTo("bob-staging", { email: "Bob@example.com" }), "bob-staging:a", "1");
  grantTo("alice", { email: "alice@example.com" });
  grantTo("staff", { groups: "staff" });
  leader.mustRun({ kind: "removeGrant", id, user: "bob@example.com" });
  expect([...leader.state.grants()].map(({ name }) => name).sort()).toEqual(["alice", "staff"]);
});
