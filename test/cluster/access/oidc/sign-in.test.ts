import { createHash } from "node:crypto";
import { once } from "node:events";
import { type JWTPayload, SignJWT, UnsecuredJWT } from "jose";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { createAuthorizationRequest, generateSessionToken } from "../../../../client/authorization.ts";
import type { LoginRequest } from "../../../../model/api/login.ts";
import { type RunOptions, SignInFixture } from "./fixture.ts";
import { clientSecret, TestProvider } from "./provider.ts";

/* Users connect to a follower, so every session is started through the leader. */

let swarm: SignInFixture;
let audience: string;
beforeAll(async () => {
  swarm = await SignInFixture.start(2);
  audience = await swarm.mustAdmin("access oidc --format {{.Audience}}");
});
afterEach(async () => {
  const ids = await swarm.mustAdmin("access ls -q");
  if (ids !== "") await swarm.mustAdmin(`access revoke ${ids.replaceAll("\n", " ")}`);
  await swarm.mustAdmin("access oidc --disable");
});
afterAll(() => swarm.stop());

const as = (user: string): RunOptions => ({
  openLink: async (link) => fetch(await swarm.provider.authorize(link, user)),
});
const listSessions = (): Promise<string> => swarm.mustAdmin("access ls --sessions --format {{.Name}}");

async function startSession(proof: Partial<LoginRequest>) {
  const { token, digest } = await generateSessionToken();
  const body = { Credential: { Kind: "token", Digest: digest }, ...proof };
  return { token, ...(await swarm.request("POST /skein/v1/login", { body })) };
}

async function authorize(user: string): Promise<NonNullable<LoginRequest["Authorization"]>> {
  const { body } = await swarm.request("GET /skein/v1/login/authorization");
  const { url, checks } = await createAuthorizationRequest(body.URL, swarm.redirectUri);
  return { URL: await swarm.provider.authorize(url, user), ...checks };
}

test("explains the missing provider, and keeps all other routes closed", async () => {
  expect(await swarm.logIn({})).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("skein access oidc") });
  expect((await swarm.admin("access grant a --role view --claim groups=a")).stderr).toContain("skein access oidc");
  for (const route of [
    "GET /services",
    "GET /skein/v1/oidc",
    "POST /skein/v1/sessions",
    "GET /skein/v1/login/../access",
  ])
    expect((await swarm.request(route)).status).toBe(401);
  expect((await swarm.leader.request("POST", "/skein/v1/sessions", {})).status).toBe(404);
  for (const body of [undefined, [], { IDToken: "x".repeat(70_000) }])
    expect((await swarm.request("POST /skein/v1/login", { body })).status).toBe(400);
});

test("revokes by address the sessions of every grant, even if the provider has not verified the address", async () => {
  const { provider } = swarm;
  const users = {
    entra: { email: "Alice@example.com" },
    authentik: { email: "alice@example.com", email_verified: false },
    bob: { email: "bob@example.com" },
  };
  for (const [sub, claims] of Object.entries(users)) {
    await swarm.mustAdmin(`access grant ${sub} --role view --issuer ${provider.issuer} --claim sub=${sub}`);
    expect((await startSession({ IDToken: await provider.sign({ sub, aud: audience, ...claims }) })).status).toBe(201);
  }
  await swarm.mustAdmin("access revoke alice@example.com");
  expect(await listSessions()).toBe("bob:bob");
});

test.each(["email", "upn"])(
  "revokes by address a grant for that %s claim, so that the next sign-in fails",
  async (claim) => {
    const { provider } = swarm;
    const signIn = async (): Promise<number> => {
      const claims = { sub: "a", aud: audience, [claim]: "carol@example.com", email_verified: true };
      return (await startSession({ IDToken: await provider.sign(claims) })).status;
    };
    await swarm.mustAdmin(
      `access grant a --role view --issuer ${provider.issuer} --claim sub=a --claim ${claim}=carol@example.com`,
    );
    expect(await signIn()).toBe(201);
    await swarm.mustAdmin("access revoke carol@example.com");
    expect(await signIn()).not.toBe(201);
  },
);

test("stores no provider whose issuer differs from its metadata", async () => {
  const outcome = await swarm.admin(`access oidc --issuer ${swarm.provider.issuer}/ --client-id skein`);
  expect(outcome).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("use that exact URL") });
  expect(await swarm.mustAdmin("access oidc")).toMatch(/^Issuer: +none/);
});

test.each(["logout", "access revoke owner"])(
  "the leader responds to `%s`, which ends the caller's session",
  async (line) => {
    const single = await SignInFixture.start(1);
    onTestFinished(() => single.stop());
    const { provider } = single;
    await single.mustAdmin(`access grant owner --role admin --issuer ${provider.issuer} --claim sub=job`);
    const aud = await single.mustAdmin("access oidc --format {{.Audience}}");
    await single.logIn({ environment: { SKEIN_ID_TOKEN: await provider.sign({ sub: "job", aud }) } });
    expect(await single.inSession(line)).toMatchObject({ exitCode: 0, stderr: "" });
    expect((await single.inSession("service ls")).stderr).toContain("revoked");
    expect(await single.inSession("logout")).toMatchObject({ exitCode: 0, stdout: "There is no active session.\n" });
  },
);

describe("people", () => {
  beforeEach(async () => {
    await swarm.mustAdmin(`access oidc --issuer ${swarm.provider.issuer} --client-id skein`);
    await swarm.mustAdmin("access grant developers --role deploy --stack shop --claim groups=developers");
  });

  test("skein and docker use the session, the audit log names the person, and revoking the grant ends it", async () => {
    const login = await swarm.logIn(as("alice"));
    expect(login).toMatchObject({ exitCode: 0, stderr: "" });
    expect(login.stdout).toContain("developers:alice@example.com has the role deploy in stack shop until");
    const create = "service create --detach --no-resolve-image --label com.docker.stack.namespace=";
    expect(await swarm.docker(`${create}shop --name shop_web busybox`)).toMatchObject({ exitCode: 0, stderr: "" });
    expect((await swarm.docker(`${create}blog --name blog_web busybox`)).exitCode).toBe(1);
    const audit = await swarm.leader.request("GET", "/skein/v1/audit?by=alice@example.com");
    expect(audit.body.slice(-2)).toMatchObject([
      { By: "developers:alice@example.com", Asked: "service create shop_web", From: "127.0.0.1" },
      { Asked: "login", Details: "subject alice", From: "127.0.0.1" },
    ]);
    const { ExpiresAt } = JSON.parse((await swarm.inSession("access whoami --format json")).stdout);
    expect(Math.round((Date.parse(ExpiresAt) - Date.now()) / 3_600_000)).toBe(8);
    await swarm.mustAdmin("access revoke developers");
    expect(await swarm.docker("service ls")).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("revoked") });
  });

  test.each([
    "access revoke developers:alice@example.com",
    "access revoke alice@example.com",
    "access grant developers --role view --claim groups=other",
    "access oidc --disable",
  ])("`%s` ends the session", async (line) => {
    const { token } = await startSession({ Authorization: await authorize("alice") });
    expect((await swarm.request("GET /services", { token })).status).toBe(200);
    await swarm.mustAdmin(line);
    expect((await swarm.request("GET /services", { token })).status).toBe(401);
  });

  test("logout ends the session, and the next login needs no address or CA", async () => {
    await swarm.logIn(as("alice"));
    expect(await swarm.inSession("logout")).toMatchObject({ exitCode: 0 });
    expect((await swarm.inSession("service ls")).stderr).toContain("run `skein login`");
    expect(await swarm.inSession(`login --port ${swarm.callbackPort}`, as("alice"))).toMatchObject({ exitCode: 0 });
    expect(await listSessions()).toBe("developers:alice@example.com");
  });

  test("logout also closes an event stream on the same connection", async () => {
    const { token } = await startSession({ Authorization: await authorize("alice") });
    const socket = swarm.connect();
    const send = (route: string) =>
      socket.write(`${route} HTTP/1.1\r\nHost: m\r\nAuthorization: Bearer ${token}\r\n\r\n`);
    send("GET /skein/v1/live");
    expect(String(await once(socket, "data"))).toContain("200 OK");
    send("DELETE /skein/v1/login");
    await once(socket.resume(), "close");
    expect(await listSessions()).toBe("");
  });

  test("revoking a user ends the user's sessions of all grants, and no other session", async () => {
    await swarm.mustAdmin("access grant staff --role view --claim groups=staff");
    for (const [user, Grant] of [
      ["alice", "developers"],
      ["alice", "staff"],
      ["bob", "staff"],
    ] as const)
      expect((await startSession({ Authorization: await authorize(user), Grant })).status).toBe(201);
    await swarm.mustAdmin("access revoke alice@example.com");
    expect(await listSessions()).toBe("staff:bob@example.com");
  });

  test("matches only a verified email address", async () => {
    await swarm.mustAdmin("access grant owner --role admin --claim email=alice@example.com");
    expect((await swarm.logIn(as("unverified"))).stderr).toContain("the email address is not verified");
    expect((await swarm.logIn(as("bob"))).stderr).toContain("no grant matches bob@example.com");
    expect(await listSessions()).toBe("");
    expect((await swarm.logIn(as("alice"))).stdout).toContain("owner:alice@example.com has the role admin");
  });

  test("lets the user select among grants that do not include each other", async () => {
    await swarm.mustAdmin("access grant staff --role view --claim groups=staff");
    expect((await swarm.logIn(as("alice"))).stderr).toContain("select one of developers, staff with --grant");
    expect((await swarm.logIn(as("alice"), "--grant staff")).stdout).toContain("has the role view");
    expect((await swarm.logIn(as("bob"), "--grant developers")).stderr).toContain("no grant named developers matches");
  });

  test.each([
    ["State", '"state"'],
    ["Nonce", '"nonce"'],
    ["CodeVerifier", "invalid_grant"],
  ])("rejects a wrong %s", async (field, reason) => {
    const result = await startSession({ Authorization: { ...(await authorize("alice")), [field]: "a".repeat(64) } });
    expect(result).toMatchObject({ status: 401, body: { message: expect.stringContaining(reason) } });
    expect(await listSessions()).toBe("");
  });

  test("rejects a code that has been used", async () => {
    const Authorization = await authorize("alice");
    expect((await startSession({ Authorization })).status).toBe(201);
    expect((await startSession({ Authorization })).status).toBe(401);
  });

  test("the CLI ignores a redirect with another state", async () => {
    const openLink = async (link: string): Promise<void> => {
      expect((await fetch(`${swarm.redirectUri}?code=1&state=other`)).status).toBe(400);
      await as("alice").openLink?.(link);
    };
    expect((await swarm.logIn({ openLink })).exitCode).toBe(0);
  });

  test("authenticates with a client secret, and never returns it", async () => {
    const settings = { Issuer: swarm.provider.issuer, ClientID: "confidential" };
    await swarm.leader.request("POST", "/skein/v1/oidc", { ...settings, ClientSecret: "wrong" });
    expect((await swarm.logIn(as("alice"))).stderr).toContain("check the client ID and secret");
    await swarm.leader.request("POST", "/skein/v1/oidc", { ...settings, ClientSecret: clientSecret });
    expect((await swarm.logIn(as("alice"))).exitCode).toBe(0);
    for (const path of ["/skein/v1/oidc", "/swarm", "/info", "/skein/v1/audit"])
      expect(JSON.stringify((await swarm.leader.request("GET", path)).body)).not.toContain(clientSecret);
  });

  test("keeps the settings that a change omits, but passes the secret to no other client or issuer", async () => {
    const settings = { ClientID: "confidential", ClientSecret: clientSecret, Scopes: ["email", "groups"] };
    await swarm.leader.request("POST", "/skein/v1/oidc", settings);
    expect(await swarm.mustAdmin("access oidc --session-lifetime 2h")).toMatch(
      /Client secret: +set\nScopes: +openid email groups\nSession lifetime: +2h/,
    );
    await swarm.mustAdmin(`access oidc --issuer ${swarm.provider.issuer} --client-id confidential`);
    expect((await swarm.logIn(as("alice"))).exitCode).toBe(0);
    expect(await swarm.mustAdmin("access oidc --client-id skein")).toMatch(/secret: +none\n.*\nSession lifetime: +2h/);

    await swarm.leader.request("POST", "/skein/v1/oidc", settings);
    const other = await TestProvider.start([swarm.redirectUri]);
    onTestFinished(() => other.stop());
    expect((await swarm.admin(`access oidc --issuer ${other.issuer}`)).stderr).toContain(
      "specify both --issuer and --client-id",
    );
    expect(await swarm.mustAdmin(`access oidc --issuer ${other.issuer} --client-id confidential`)).toMatch(
      /secret: +none/,
    );
  });

  test("tokens and sessions keep working while the provider is down", async () => {
    const other = await TestProvider.start([swarm.redirectUri]);
    const change = await swarm.admin(`access oidc --issuer ${other.issuer} --client-id skein`);
    expect(change.stderr).toContain("the grant developers applies only to users of");
    const openLink = async (link: string) => fetch(await other.authorize(link, "alice"));
    expect((await swarm.logIn({ openLink })).stderr).toContain("no grant matches");
    await swarm.mustAdmin("access grant developers --role view --claim groups=developers");
    await swarm.logIn({ openLink });
    const stopBeforeRedirect = async (link: string): Promise<void> => {
      await fetch(await other.authorize(link, "alice").finally(() => other.stop()));
    };
    expect((await swarm.logIn({ openLink: stopBeforeRedirect })).stderr).toContain("failed to reach the provider");
    const token = await swarm.mustAdmin("access grant spare --role view --token");
    expect((await swarm.request("GET /services", { token })).status).toBe(200);
    expect((await swarm.inSession("service ls")).exitCode).toBe(0);
  });
});

describe("pipelines", () => {
  const job = {
    sub: "repo:acme/shop:ref:refs/heads/main",
    repository: "acme/shop",
    ref: "refs/heads/main",
    actor: "octo",
  };
  const sign = (claims: JWTPayload = {}): Promise<string> => swarm.provider.sign({ ...job, aud: audience, ...claims });
  beforeEach(async () => {
    const claims = "--claim repository=acme/shop --claim ref=refs/heads/main";
    await swarm.mustAdmin(`access grant ci --role deploy --stack shop --issuer ${swarm.provider.issuer} ${claims}`);
  });

  test("a GitHub Actions job requests its token, and gets a session of one hour", async () => {
    swarm.provider.jobClaims = job;
    const environment = {
      ACTIONS_ID_TOKEN_REQUEST_URL: `${swarm.provider.issuer}/job-token?api-version=2.0`,
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: "job",
    };
    expect((await swarm.logIn({ environment }, "--audience skein:other")).stderr).toContain("unexpected audience");
    expect(await swarm.logIn({ environment })).toMatchObject({ exitCode: 0, stderr: "" });
    const { Name, ExpiresAt } = JSON.parse((await swarm.inSession("access whoami --format json")).stdout);
    expect([Name, Math.round((Date.parse(ExpiresAt) - Date.now()) / 600_000)]).toEqual(["ci:octo", 6]);
  });

  test("a GitLab job passes its token in a variable", async () => {
    const claims = "--claim project_id=20 --claim ref_protected=true";
    await swarm.mustAdmin(`access grant lab --role view --issuer ${swarm.provider.issuer} ${claims}`);
    const payload = { sub: "project_path:acme/shop", project_id: "20", ref_protected: "true", user_login: "tanuki" };
    const SKEIN_ID_TOKEN = await swarm.provider.sign({ ...payload, aud: audience });
    expect((await swarm.logIn({ environment: { SKEIN_ID_TOKEN } })).stdout).toContain("lab:tanuki has the role view");
  });

  test.each([
    ["GITHUB_ACTIONS", "id-token: write"],
    ["GITLAB_CI", 'SKEIN_ID_TOKEN: { aud: "skein:'],
  ])("names the missing setting of a job with %s", async (variable, fix) => {
    expect((await swarm.logIn({ environment: { [variable]: "true" } })).stderr).toContain(fix);
  });

  const unsigned = () => ({ ...job, iss: swarm.provider.issuer, aud: audience, exp: Date.now() / 1_000 + 300 });
  test.each<[string, () => Promise<string> | string, number, string]>([
    ["an expired token", () => sign({ exp: Date.now() / 1_000 - 60 }), 401, "has expired"],
    ["a token without expiry", () => sign({ exp: undefined as never }), 401, '"exp"'],
    ["a wrong audience", () => sign({ aud: "skein" }), 401, "wrong audience"],
    ["a wrong issuer", () => sign({ iss: `${swarm.provider.issuer}/other` }), 401, "no grant trusts the issuer"],
    ["alg: none", () => new UnsecuredJWT(unsigned()).encode(), 401, '"alg"'],
    ["HMAC", () => new SignJWT(unsigned()).setProtectedHeader({ alg: "HS256" }).sign(new Uint8Array(32)), 401, '"alg"'],
    ["a wrong signature", async () => (await sign()).replace(/[^.]+$/, "A".repeat(342)), 401, "signature"],
    ["text", () => "text", 401, "not a JSON Web Token"],
    ["another branch", () => sign({ ref: "refs/heads/main2" }), 403, "ref=refs/heads/main2"],
    ["another repository", () => sign({ repository: "other/shop" }), 403, "no grant matches"],
  ])("rejects %s", async (_, createToken, status, reason) => {
    const result = await startSession({ IDToken: await createToken() });
    expect(result).toMatchObject({ status, body: { message: expect.stringContaining(reason) } });
    expect(await listSessions()).toBe("");
  });

  test("does not match an ID token against the grants of people", async () => {
    await swarm.mustAdmin(`access oidc --issuer ${swarm.provider.issuer} --client-id skein`);
    await swarm.mustAdmin("access grant admins --role admin --claim groups=admins");
    expect((await startSession({ IDToken: await sign({ repository: "a/b", groups: ["admins"] }) })).status).toBe(403);
  });

  test("rejects a session with the credential of another grant", async () => {
    const token = await swarm.mustAdmin("access grant other --role admin --token");
    const Credential = { Kind: "token", Digest: createHash("sha256").update(token).digest("hex") } as const;
    expect((await startSession({ IDToken: await sign(), Credential })).status).toBe(400);
  });

  test("follows a key rotation for pipelines and people", async () => {
    await swarm.mustAdmin(`access oidc --issuer ${swarm.provider.issuer} --client-id skein`);
    await swarm.mustAdmin("access grant staff --role view --claim groups=staff");
    const oldToken = await sign();
    expect((await startSession({ IDToken: oldToken })).status).toBe(201);
    await swarm.provider.rotateKey();
    // A manager fetches the keys at most once a second.
    await expect
      .poll(async () => (await startSession({ IDToken: await sign() })).status, { timeout: 20_000 })
      .toBe(201);
    expect((await startSession({ IDToken: oldToken })).status).toBe(401);
    expect((await swarm.logIn(as("bob"))).exitCode).toBe(0);
  });

  test("refuses a grant for every repository, and a grant for every branch", async () => {
    const grant = "access grant wide --role deploy --issuer github --claim";
    expect((await swarm.admin(`${grant} ref=refs/heads/main`)).stderr).toContain("any user of https://token.actions.");
    expect(await swarm.mustAdmin("access ls")).not.toContain("wide");
    expect((await swarm.admin(`${grant} repository=acme/shop`)).stderr).toContain("pipelines of every branch");
    expect(await swarm.mustAdmin("access ls")).not.toContain("wide");
  });
});
