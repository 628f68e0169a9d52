import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { createServer as createHttpsServer, Server as HttpsServer, type ServerOptions } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { type CryptoKey, exportJWK, generateKeyPair, type JWTPayload, SignJWT } from "jose";
import { Provider } from "oidc-provider";
import { realRandom } from "../../../../base/io/real.ts";
import { createRoot, Issuer } from "../../../../manager/ca/io/certificate.ts";

const accounts: Readonly<Record<string, object>> = {
  alice: { email: "alice@example.com", email_verified: true, groups: ["staff", "developers"] },
  bob: { email: "bob@example.com", email_verified: true, groups: ["staff"] },
  unverified: { email: "alice@example.com", email_verified: false },
};

export const clientSecret = "a-client_secret";

/** The real `oidc-provider` on loopback, with a minimal sign-in page. Also signs tokens as a CI system does. */
export class TestProvider {
  readonly issuer: string;
  /** The claims of the tokens that the imitation of GitHub's token endpoint issues. */
  jobClaims: JWTPayload = {};
  readonly #server: Server;
  readonly #redirectUris: readonly string[];
  #key!: { readonly kid: string; readonly privateKey: CryptoKey };
  #provider!: Provider;

  static async start(redirectUris: readonly string[], tls?: ServerOptions): Promise<TestProvider> {
    const server = (tls === undefined ? createServer() : createHttpsServer(tls)).listen(0, "127.0.0.1");
    await once(server, "listening");
    const provider = new TestProvider(server, redirectUris);
    await provider.rotateKey();
    return provider;
  }

  /** Serves HTTPS with a certificate from a new CA, whose certificate is `ca`. */
  static async startWithPrivateCa(
    redirectUris: readonly string[],
  ): Promise<{ readonly provider: TestProvider; readonly ca: string }> {
    const root = createRoot(Date.now(), realRandom, "company-ca");
    const keys = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const subject = {
      names: [],
      addresses: ["127.0.0.1"],
      publicKey: keys.publicKey.export({ type: "spki", format: "der" }),
      validity: { notBefore: Date.now() - 60_000, notAfter: Date.now() + 3_600_000 },
    };
    const provider = await TestProvider.start(redirectUris, {
      cert: new Issuer(root).signServer(subject, realRandom),
      key: keys.privateKey.export({ type: "pkcs8", format: "pem" }),
    });
    return { provider, ca: root.certificate };
  }

  private constructor(server: Server, redirectUris: readonly string[]) {
    this.#server = server.on("request", (request, response) => void this.#serve(request, response));
    this.#redirectUris = redirectUris;
    this.issuer = `${server instanceof HttpsServer ? "https" : "http"}://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** Replaces the signing key, and withdraws the previous key. */
  async rotateKey(): Promise<void> {
    const { privateKey } = await generateKeyPair("RS256", { extractable: true });
    this.#key = { kid: crypto.randomUUID(), privateKey };
    const client = { redirect_uris: this.#redirectUris };
    this.#provider = new Provider(this.issuer, {
      clients: [
        { ...client, client_id: "skein", token_endpoint_auth_method: "none" },
        { ...client, client_id: "confidential", client_secret: clientSecret },
      ],
      jwks: { keys: [{ ...(await exportJWK(privateKey)), kid: this.#key.kid }] },
      cookies: { keys: ["test"] },
      pkce: { required: () => true },
      features: { devInteractions: { enabled: false } },
      ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
      claims: { email: ["email", "email_verified"], groups: ["groups"] },
      findAccount: (_: unknown, sub: string) => ({ accountId: sub, claims: () => ({ sub, ...accounts[sub] }) }),
    });
  }

  sign(claims: JWTPayload): Promise<string> {
    return new SignJWT({ iss: this.issuer, exp: Math.floor(Date.now() / 1_000) + 300, ...claims })
      .setProtectedHeader({ alg: "RS256", kid: this.#key.kid })
      .sign(this.#key.privateKey);
  }

  /** Signs in without a browser. Returns the URL to which the provider redirects. */
  async authorize(link: string, user: string): Promise<string> {
    const cookies = new Map<string, string>();
    let url = link;
    while (url.startsWith(`${this.issuer}/`)) {
      const form = url.includes("/interaction/") && { method: "POST", body: `user=${user}` };
      const headers = { cookie: [...cookies.values()].join("; ") };
      const response = await fetch(url, { redirect: "manual", headers, ...form });
      for (const cookie of response.headers.getSetCookie())
        cookies.set(cookie.split("=")[0] ?? "", cookie.split(";")[0] ?? "");
      const body = await response.text();
      const location = response.headers.get("location");
      if (location === null) throw new Error(`the provider did not redirect: ${body}`);
      url = new URL(location, url).href;
    }
    return url;
  }

  stop(): void {
    this.#server.close().closeAllConnections();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams } = new URL(request.url ?? "", this.issuer);
    if (pathname === "/job-token" && request.headers.authorization === "Bearer job") {
      response.end(
        JSON.stringify({ value: await this.sign({ ...this.jobClaims, aud: searchParams.get("audience") ?? "" }) }),
      );
    } else if (!pathname.startsWith("/interaction/")) {
      await this.#provider.callback()(request, response);
    } else if (request.method === "GET") {
      response.setHeader("content-type", "text/html");
      response.end('<form method="post"><label>User <input name="user"></label><button>Continue</button></form>');
    } else {
      const accountId = new URLSearchParams(await text(request)).get("user");
      const { params } = await this.#provider.interactionDetails(request, response);
      const grant = new this.#provider.Grant({ accountId, clientId: params.client_id });
      grant.addOIDCScope(params.scope);
      const result = { login: { accountId }, consent: { grantId: await grant.save() } };
      await this.#provider.interactionFinished(request, response, result);
    }
  }
}
