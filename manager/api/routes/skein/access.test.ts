import { afterEach, beforeEach, expect, test } from "vitest";
import type { Caller, Grant } from "../../../../model/cluster/access.ts";
import { asId } from "../../../../model/shared/id.ts";
import { FakeEndpoint } from "../../test/fake-endpoint.ts";
import { sample } from "../../test/fake-manager.ts";

const digest = "0123456789abcdef".repeat(4);
const credential = { Kind: "certificate", Digest: digest };
const meta = { version: 7, createdAt: sample.at, updatedAt: sample.at };
const alice: Grant = {
  id: asId("alicealicealicealicealice"),
  meta,
  name: "alice",
  role: "deploy",
  stacks: ["shop"],
  privileged: true,
  credential: { kind: "key", digest },
  expiresAt: sample.at + 1_000,
};
const expiredGrant: Grant = {
  id: asId("formerformerformerformerf"),
  meta,
  name: "former",
  role: "view",
  credential: { kind: "token", digest },
  expiresAt: sample.at,
};

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
});
afterEach(() => endpoint.stop());

test("creates a grant whose expiry time is based on the manager's clock", async () => {
  const requested = { Name: "alice", Role: "deploy", Stacks: ["shop", "shop"], Privileged: true, ExpiresIn: 90e9 };
  const reply = await endpoint.post("/skein/v1/access", { ...requested, Credential: credential });
  expect(reply).toMatchObject({ status: 201, value: { ID: "idofwhatwasmade0000000000", Warnings: null } });
  await endpoint.post("/skein/v1/access", { Name: "ci", Role: "VIEW", Credential: { ...credential, Kind: "token" } });
  expect(endpoint.manager.commands).toEqual([
    {
      kind: "putGrant",
      grant: {
        name: "alice",
        role: "deploy",
        stacks: ["shop"],
        privileged: true,
        expiresAt: sample.at + 90_000,
        credential: { kind: "key", digest },
      },
    },
    { kind: "putGrant", grant: { name: "ci", role: "view", credential: { kind: "token", digest } } },
  ]);
});

test.each([
  [{ Name: "" }, 'Name: invalid name ""'],
  [{ Name: "a/b" }, 'Name: invalid name "a/b"'],
  [{ Name: "root" }, 'Name: the name "root" is reserved'],
  [{ Role: undefined }, "Role: a role is required for alice; use one of view, deploy, admin"],
  [{ Role: "owner" }, 'invalid Role: "owner" is not one of view, deploy, admin'],
  [{ Role: "admin", Stacks: ["shop"] }, "Stacks: the admin role cannot be limited to stacks"],
  [{ Stacks: ["shop,blog"] }, 'Stacks: invalid stack name "shop,blog"'],
  [{ Role: "view", Privileged: true }, "Privileged applies only to the deploy role"],
  [{ ExpiresIn: -1 }, "ExpiresIn must be a whole number, 0 or more"],
  [{ Credential: undefined }, "Credential.Kind: must be 'certificate', 'token' or 'oidc'"],
  [{ Credential: { Kind: "token", Digest: "skein_secret" } }, "Credential.Digest: must be the lowercase hex SHA-256"],
])("rejects an invalid request without changing any grant: %j", async (part, message) => {
  const body = { Name: "alice", Role: "deploy", Credential: credential, ...part };
  const reply = await endpoint.post("/skein/v1/access", body);
  expect(reply).toMatchObject({ status: 400, value: { message: expect.stringContaining(message) } });
  expect(endpoint.manager.commands).toEqual([]);
});

test("lists grants with their role and expiry but without the digest", async () => {
  for (const row of [alice, expiredGrant]) endpoint.manager.put("grant", row);
  const { value, text } = await endpoint.get("/skein/v1/access");
  expect(text).not.toContain(digest);
  expect(value).toEqual([
    {
      ID: alice.id,
      Name: "alice",
      Role: "deploy",
      Stacks: ["shop"],
      Privileged: true,
      Credential: "certificate",
      CreatedAt: "2026-01-02T03:04:05.12Z",
      ExpiresAt: "2026-01-02T03:04:06.12Z",
    },
    expect.objectContaining({ Name: "former", Role: "view", Credential: "token", Expired: true }),
  ]);
});

test("revokes a grant only by its full name", async () => {
  endpoint.manager.put("grant", alice);
  expect(await endpoint.send("DELETE", "/skein/v1/access/ali", undefined, {})).toMatchObject({
    status: 404,
    value: { message: "grant for ali not found" },
  });
  expect(await endpoint.send("DELETE", "/skein/v1/access/alice", undefined, {})).toMatchObject({ status: 204 });
  expect(endpoint.manager.commands).toEqual([{ kind: "removeGrant", id: alice.id }]);
});

test("lets only admins list grants", async () => {
  endpoint.manager.put("grant", alice);
  endpoint.node.appliedRows = () => endpoint.manager.view();
  expect((await endpoint.get("/skein/v1/access/whoami")).value).toEqual({ Name: "root", Role: "admin" });
  const caller: Caller = { name: "alice", role: "deploy", stacks: ["shop"], privileged: true, grantId: alice.id };
  const server = await endpoint.api.listen({ host: "127.0.0.1", port: 0 }, () => caller);
  // The cast is safe because the endpoint listens on TCP.
  const { port } = server.address() as { readonly port: number };
  const request = (path: string): Promise<Response> => fetch(`http://127.0.0.1:${port}${path}`);
  expect(await (await request("/skein/v1/access/whoami")).json()).toEqual({
    Name: "alice",
    Role: "deploy",
    Stacks: ["shop"],
    Privileged: true,
    Credential: "certificate",
    ExpiresAt: "2026-01-02T03:04:06.12Z",
  });
  expect((await request("/skein/v1/access")).status).toBe(403);
});
