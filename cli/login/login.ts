import { ApiError } from "../../client/api/api.ts";
import { loginPath } from "../../client/authorization.ts";
import { CliError } from "../../client/error.ts";
import type { LoginRequest } from "../../model/api/login.ts";
import { createClientCertificate } from "../access/certificate.ts";
import { loadCaCertificate } from "../access/grant-certificate.ts";
import { formatPermissions } from "../access/permissions.ts";
import { parseRemoteHost } from "../access/remote-host.ts";
import { createApi, type DaemonApi } from "../api/client.ts";
import { readContextEndpoint } from "../api/docker-context.ts";
import { hasSkeind, parseEndpoint } from "../api/endpoint.ts";
import type { Tls } from "../api/tls.ts";
import { type Context, command } from "../command.ts";
import { checkLoginContextName, findLoginContext, useContext, writeLoginContext } from "../context/store.ts";
import { boolFlag, stringFlag, uintFlag } from "../flag.ts";
import { signInWithBrowser } from "./browser.ts";
import { findIdToken } from "./pipeline.ts";

/** The port is fixed, because many providers accept only redirect URIs that were registered exactly. */
const defaultPort = 8376;

export const login = command({
  usage: "login [OPTIONS] [tcp://MANAGER:PORT]",
  summary: "Sign in to a swarm with OpenID Connect",
  about:
    "Sign in at the swarm's OpenID Connect provider, and select a Docker context with a short session, which both " +
    "skein and docker use. Without an address, sign in to the current swarm again.\n" +
    "In GitHub Actions, or if SKEIN_ID_TOKEN is set, the pipeline's ID token is used instead of a browser. " +
    "To store registry credentials, use 'docker login'.",
  examples: [
    ["skein login --ca ca.pem tcp://m1:2376", "Sign in for the first time"],
    ["skein login --grant developers", "Sign in again, and select one of your grants"],
  ],
  next: "skein access whoami",
  flags: {
    ca: stringFlag("File with the swarm's root CA certificate, from 'skein swarm ca' (needed only the first time)"),
    grant: stringFlag("Grant to use (default: the matching grant that includes all others)"),
    name: stringFlag("Name of the Docker context (default skein-MANAGER)"),
    port: uintFlag(`Local port that receives the provider's redirect (default ${defaultPort})`),
    audience: stringFlag("In GitHub Actions, fail unless the swarm has this audience"),
    "no-open": boolFlag("Print the link without opening a browser"),
  },
  arguments: { min: 0, max: 1 },
  run: async (context, values, [address]) => {
    const { environment, terminal } = context;
    const { port = defaultPort } = values;
    if (port < 1 || port > 65_535) throw new CliError("invalid --port: must be between 1 and 65535", 125);
    const host = selectHost(context, address);
    const existing = findLoginContext(host, environment);
    const name = values.name ?? existing ?? `skein-${host.replace(/^tcp:\/\/|:2376$|[[\]]/g, "").replaceAll(":", "-")}`;
    checkLoginContextName(name, environment);
    const ca = values.ca === undefined ? findCa(context, host, existing) : await loadCaCertificate(context, values.ca);
    const anonymous = { ...context, api: connect(context, host, { ca }) };
    // The session's credential is a certificate, because the docker CLI cannot store a token in a context.
    const {
      certificate: cert,
      key,
      digest,
    } = createClientCertificate("session", { notBefore: context.now(), notAfter: undefined });
    const startSession = (proof: Pick<LoginRequest, "IDToken" | "Authorization">): Promise<unknown> => {
      const body = { Credential: { Kind: "certificate", Digest: digest }, Grant: values.grant, ...proof };
      return anonymous.api.post(loginPath, { body }).catch((error: unknown) => {
        throw error instanceof ApiError && error.status === 409 ? new CliError(`${error.message} with --grant`) : error;
      });
    };
    const idToken = await findIdToken(anonymous, values.audience);
    const shouldOpen = values["no-open"] !== true && terminal.isInteractive;
    if (idToken !== undefined) await startSession({ IDToken: idToken });
    else await signInWithBrowser(anonymous, { port, shouldOpen }, (Authorization) => startSession({ Authorization }));
    const identity = await connect(context, host, { ca, cert, key }).get("/skein/v1/access/whoami");
    writeLoginContext(name, host, { "ca.pem": ca, "cert.pem": cert, "key.pem": key }, environment);
    useContext(name, environment);
    terminal.printLine(`${identity.Name} ${formatPermissions(identity)}.`);
    terminal.printLine(`The current context is now "${name}".`);
    if (hasSkeind()) terminal.printLine(`On a swarm node, skein ignores the current context: use --context ${name}.`);
    for (const variable of ["SKEIN_HOST", "DOCKER_HOST", "DOCKER_CONTEXT", "SKEIN_TOKEN"]) {
      const fix = variable === "SKEIN_TOKEN" ? "unset it" : `unset it, or use --context ${name}`;
      if (environment[variable] && environment[variable] !== name)
        terminal.warn(`WARNING: ${variable} takes precedence over the session: ${fix}\n`);
    }
    return 0;
  },
});

export const logout = command({
  usage: "logout",
  summary: "End the session of 'skein login'",
  about: "End the current context's session on all managers. The context is kept for the next 'skein login'.",
  examples: [
    ["skein logout", "End the current session"],
    ["skein --context skein-m1 logout", "End the session of another context"],
  ],
  flags: {},
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }) => {
    const identity = await api.get("/skein/v1/access/whoami").catch((error: unknown) => {
      if (error instanceof ApiError && error.status === 401) return undefined;
      throw error;
    });
    if (identity === undefined) {
      terminal.printLine("There is no active session.");
      return 0;
    }
    const { Name, Credential } = identity;
    if (Credential !== "session")
      throw new CliError(`${Name} has not signed in with \`skein login\`, so there is no session to end`);
    await api.delete(loginPath);
    terminal.printLine(`The session of ${Name} has ended.`);
    return 0;
  },
});

function selectHost({ api }: Context, address: string | undefined): string {
  if (address !== undefined) return parseRemoteHost(`tcp://${address.replace(/^(?:tcp|https):\/\/|\/$/g, "")}`);
  if (api.endpoint.startsWith("tcp://")) return parseRemoteHost(api.endpoint);
  throw new CliError("specify a manager's remote API, as in `skein login --ca ca.pem tcp://m1:2376`", 125);
}

function findCa({ api, environment }: Context, host: string, contextName: string | undefined): string {
  const current = [api.endpoint, `${api.endpoint}:2376`].includes(host) ? api.readTls?.() : undefined;
  const tls = current ?? (contextName === undefined ? undefined : readContextEndpoint(contextName, environment).tls);
  if (tls !== undefined) return tls.ca;
  throw new CliError(
    `the CA of ${host} is unknown: save the output of \`skein swarm ca\` in a file, and pass it with --ca`,
    125,
  );
}

function connect({ terminal, signal }: Context, host: string, tls: Tls): DaemonApi {
  const endpoint = parseEndpoint(host, true);
  return createApi({ ...endpoint, ...(endpoint.kind === "tcp" && { tls: () => tls }) }, undefined, {
    warn: terminal.warn,
    signal,
  });
}
