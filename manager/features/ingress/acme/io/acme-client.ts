import type { SecureContext } from "node:tls";
import type { Clock } from "../../../../../base/clock.ts";
import { getErrorMessage } from "../../../../../base/error.ts";
import { createTrustContext } from "../../../../../base/io/outbound-request.ts";
import { asArray, asString } from "../../../../../base/json.ts";
import type { Problem } from "../diagnosis.ts";
import type { RenewalInfo } from "../renewal.ts";
import { type Authorization, type Order, parseAuthorization, parseOrder, parseProblem } from "./acme-resources.ts";
import { asObject, getRetryAfterMs, type HttpResponse, type JsonObject, parseObject, send } from "./http.ts";
import { getJwk, signWithHmac, signWithKey } from "./jws.ts";

export interface AcmeClientOptions {
  readonly directory: string;
  /** The account's private key in PEM format. */
  readonly key: string;
  readonly email: string | undefined;
  readonly extraCa: string | undefined;
  /** Called only if the account does not exist yet. */
  readonly getExternalAccount: () => { readonly keyId: string; readonly hmacKey: Buffer } | undefined;
  readonly clock: Pick<Clock, "now">;
  readonly signal: AbortSignal;
}

/** An error response from the CA. */
export class AcmeError extends Error {
  readonly status: number;
  readonly problem: Problem;
  readonly retryAfterMs: number | undefined;

  constructor(response: HttpResponse, now: number) {
    const fallback = { type: response.status === 429 ? "rateLimited" : "http", detail: `status ${response.status}` };
    const problem = parseProblem(parseObject(response)) ?? fallback;
    super(`${problem.type}: ${problem.detail}`);
    this.status = response.status;
    this.problem = problem;
    this.retryAfterMs = getRetryAfterMs(response, now);
  }
}

interface Account {
  readonly url: string;
  readonly ordersUrl: string;
}

const maxNonceAttempts = 20;
const maxNonces = 32;
const maxOrderPages = 20;
const maxSearchedOrders = 50;

/**
 * An ACME client (RFC 8555 and RFC 9773). Each method performs one protocol step, so that the caller can store its
 * progress between steps.
 */
export class AcmeClient {
  readonly #options: AcmeClientOptions;
  readonly #tlsContext: SecureContext;
  readonly #nonces: string[] = [];
  #directory: Promise<JsonObject> | undefined;
  #account: Promise<Account> | undefined;

  constructor(options: AcmeClientOptions) {
    this.#options = options;
    this.#tlsContext = createTrustContext(options.extraCa);
  }

  /** Finds or creates the account. Other methods call this as needed. */
  register(): Promise<Account> {
    this.#account ??= this.#register().catch((error: unknown) => {
      this.#account = undefined;
      throw error;
    });
    return this.#account;
  }

  /**
   * Creates an order. For a renewal, `replaces` identifies the old certificate. The CA exempts such an order from rate
   * limits.
   */
  async createOrder(host: string, replaces: string | undefined): Promise<Order> {
    const { newOrder, renewalInfo } = await this.#getDirectory();
    const isReplacing = replaces !== undefined && renewalInfo !== undefined;
    try {
      const payload = { identifiers: [{ type: "dns", value: host }], ...(isReplacing && { replaces }) };
      const response = await this.#post(asString(newOrder), payload);
      return this.#parseOrder(requireLocation(response), response);
    } catch (error) {
      // Retry without the `replaces` field, which may have caused the error. The CA can reject that field if it has no
      // record of the old certificate. It can also reject the field if an earlier order, which Skein never stored, has
      // already replaced the certificate.
      const mayBeReplacesFieldError =
        error instanceof AcmeError && error.status < 500 && error.problem.type !== "rateLimited";
      if (isReplacing && mayBeReplacesFieldError) return await this.createOrder(host, undefined);
      throw error;
    }
  }

  /**
   * Searches the account's order list for an unfinished order for the host. Let's Encrypt has no order list. Instead,
   * it returns the existing order when the same order is requested again.
   */
  async findOpenOrder(host: string): Promise<Order | undefined> {
    const urls: string[] = [];
    let page = (await this.register()).ordersUrl;
    try {
      for (let count = 0; page !== "" && count < maxOrderPages; count += 1) {
        const response = await this.#post(page, undefined);
        urls.push(...asArray(parseObject(response)["orders"]).map(asString));
        page = /<([^>]+)>\s*;\s*rel="?next/.exec(String(response.headers["link"]))?.[1] ?? "";
      }
      for (const url of urls.slice(-maxSearchedOrders).reverse()) {
        const order = await this.getOrder(url);
        if (order.hosts.join() === host && ["pending", "ready"].includes(order.status)) return order;
      }
    } catch (error) {
      // Some CAs advertise an order list URL but do not implement it.
      if (!(error instanceof AcmeError) || error.problem.type === "rateLimited") throw error;
    }
    return undefined;
  }

  async getOrder(url: string): Promise<Order> {
    return this.#parseOrder(url, await this.#post(url, undefined));
  }

  async getAuthorization(url: string): Promise<Authorization> {
    const response = await this.#post(url, undefined);
    return parseAuthorization(parseObject(response), getRetryAfterMs(response, this.#options.clock.now()));
  }

  async requestValidation(challengeUrl: string): Promise<void> {
    await this.#post(challengeUrl, {});
  }

  async finalize(order: Order, request: Buffer): Promise<Order> {
    return this.#parseOrder(order.url, await this.#post(order.finalize, { csr: request.toString("base64url") }));
  }

  async downloadCertificate(order: Order): Promise<string> {
    return (await this.#post(order.certificate, undefined)).text;
  }

  /** Returns undefined if the CA does not support renewal information. */
  async getRenewalInfo(renewalId: string): Promise<RenewalInfo | undefined> {
    const base = asString((await this.#getDirectory())["renewalInfo"]);
    if (base === "") return undefined;
    const response = this.#requireSuccess(await this.#send("GET", `${base.replace(/\/$/, "")}/${renewalId}`));
    const window = asObject(parseObject(response)["suggestedWindow"]);
    const [start, end] = [Date.parse(asString(window["start"])), Date.parse(asString(window["end"]))];
    if (!(start < end)) throw new Error("the CA suggested an invalid renewal window");
    return { start, end, retryAfterMs: getRetryAfterMs(response, this.#options.clock.now()) };
  }

  #getDirectory(): Promise<JsonObject> {
    const { directory: url } = this.#options;
    this.#directory ??= this.#send("GET", url)
      .then((response) => {
        const directory = response.status < 429 ? parseObject(response) : parseObject(this.#requireSuccess(response));
        if (["newNonce", "newAccount", "newOrder"].every((name) => asString(directory[name]) !== "")) return directory;
        throw new Error(`${url} is not an ACME directory: correct it with "skein ingress update --acme-directory"`);
      })
      .catch((error: unknown) => {
        this.#directory = undefined;
        throw error;
      });
    return this.#directory;
  }

  async #register(): Promise<Account> {
    const { key, email, getExternalAccount } = this.#options;
    const url = asString((await this.#getDirectory())["newAccount"]);
    const jwk = getJwk(key);
    const contact = email === undefined ? [] : [`mailto:${email}`];
    // Look up the existing account before creating one, because many CAs accept an external account binding key only
    // once. Some CAs reject even this lookup if it has no contact or no binding.
    const response = await this.#postWithIdentity({ jwk }, url, { onlyReturnExisting: true, contact }).catch(
      (error: unknown) => {
        if (!hasProblemType(error, "accountDoesNotExist") && !hasProblemType(error, "externalAccountRequired"))
          throw error;
        const externalAccount = getExternalAccount();
        const externalAccountBinding =
          externalAccount && signWithHmac(externalAccount.hmacKey, { kid: externalAccount.keyId, url }, jwk);
        return this.#postWithIdentity({ jwk }, url, { termsOfServiceAgreed: true, contact, externalAccountBinding });
      },
    );
    const [kid, account] = [requireLocation(response), parseObject(response)];
    if (response.status !== 201 && asArray(account["contact"]).join() !== contact.join())
      await this.#postWithIdentity({ kid }, kid, { contact });
    return { url: kid, ordersUrl: asString(account["orders"]) };
  }

  async #post(url: string, payload: object | undefined): Promise<HttpResponse> {
    const { url: kid } = await this.register();
    try {
      return await this.#postWithIdentity({ kid }, url, payload);
    } catch (error) {
      // The CA has lost the account or changed its URLs. Clear the cache, so that the next request fetches the
      // directory and the account again.
      if (hasProblemType(error, "accountDoesNotExist") || (error instanceof AcmeError && error.status === 404))
        [this.#account, this.#directory] = [undefined, undefined];
      throw error;
    }
  }

  async #postWithIdentity(identity: object, url: string, payload: object | undefined): Promise<HttpResponse> {
    let nonce = this.#nonces.pop();
    for (let attempt = 1; ; attempt += 1) {
      nonce ??= await this.#fetchNonce();
      const jws = signWithKey(this.#options.key, { ...identity, nonce, url }, payload);
      const response = await this.#send("POST", url, JSON.stringify(jws));
      nonce = getNonce(response);
      if (parseProblem(parseObject(response))?.type === "badNonce" && attempt < maxNonceAttempts) continue;
      if (nonce !== undefined && this.#nonces.push(nonce) > maxNonces) this.#nonces.shift();
      return this.#requireSuccess(response);
    }
  }

  async #fetchNonce(): Promise<string> {
    const url = asString((await this.#getDirectory())["newNonce"]);
    const nonce = getNonce(this.#requireSuccess(await this.#send("HEAD", url)));
    if (nonce === undefined) throw new Error("the CA returned no nonce");
    return nonce;
  }

  async #send(method: string, url: string, body = ""): Promise<HttpResponse> {
    const { signal } = this.#options;
    const target = URL.parse(url);
    if (target?.protocol !== "https:") throw new Error("the CA returned a URL that is not an HTTPS URL");
    const headers = body === "" ? {} : { "content-type": "application/jose+json" };
    try {
      return await send(method, url, { headers, body, trust: this.#tlsContext, signal });
    } catch (error) {
      const fix = "check that the managers can reach the CA, and set --acme-ca if the CA is private";
      throw new Error(`failed to connect to the CA at ${target.host} (${getErrorMessage(error)}): ${fix}`, {
        cause: error,
      });
    }
  }

  #requireSuccess(response: HttpResponse): HttpResponse {
    if (response.status >= 200 && response.status < 300) return response;
    throw new AcmeError(response, this.#options.clock.now());
  }

  #parseOrder(url: string, response: HttpResponse): Order {
    return parseOrder(url, parseObject(response), getRetryAfterMs(response, this.#options.clock.now()));
  }
}

function hasProblemType(error: unknown, type: string): boolean {
  return error instanceof AcmeError && error.problem.type === type;
}

function getNonce({ headers }: HttpResponse): string | undefined {
  return asString(headers["replay-nonce"]) || undefined;
}

function requireLocation({ headers }: HttpResponse): string {
  if (headers.location === undefined) throw new Error("the CA's response has no Location header");
  return headers.location;
}
