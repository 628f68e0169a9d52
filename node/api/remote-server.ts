import type { Server } from "node:http";
import type { Clock, Random } from "../../base/clock.ts";
import { getErrorMessage } from "../../base/error.ts";
import type { Api } from "../../manager/api/api.ts";
import type { CertificateSource } from "../../manager/api/http/tls-server.ts";
import type { Grant } from "../../model/cluster/access.ts";
import type { View } from "../../model/cluster/view.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { Logger } from "../log.ts";
import { ApiAuthenticator, type ApiAuthenticatorOptions } from "./authenticator.ts";
import { callLeader } from "./call-leader.ts";
import { formatHostUrl, isWildcard, type TcpHost } from "./hosts.ts";
import { createLoginRoutes } from "./login/routes.ts";
import type { TlsFiles } from "./remote-settings.ts";
import { ApiCertificate, type ApiCertificateOptions } from "./server-certificate.ts";
import { readCertificates, readServerCertificate } from "./tls-files.ts";

export interface RemoteApiOptions extends Pick<ApiCertificateOptions, "listInterfaces"> {
  readonly hosts: readonly TcpHost[];
  readonly tls: TlsFiles | undefined;
  readonly hasDashboard?: boolean | undefined;
  readonly api: Pick<Api, "listen" | "cluster">;
  readonly node: ApiAuthenticatorOptions["node"] & ApiCertificateOptions["node"];
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** Serves the API over TCP. Throws SkeinError if a TLS file is invalid, or if listening on an address fails. */
export async function serveRemoteApi(options: RemoteApiOptions): Promise<void> {
  const { hosts, tls, hasDashboard = false, api, node, clock, log } = options;
  const authorities = tls?.clientCa === undefined ? [] : await readCertificates(tls.clientCa);
  const certificate = tls && (await createCertificateSource(tls, options));
  const mountDashboard = hasDashboard ? await loadDashboard() : undefined;
  // The grant's next request repeats a failed call.
  const recordUse = ({ id, name }: Grant): void =>
    void callLeader(api.cluster, "POST", `/skein/v1/grant-uses/${id}`, { name }, {}).catch((error: unknown) =>
      log.warn("failed to record the use of a grant", { name, error: getErrorMessage(error) }),
    );
  const authenticator = new ApiAuthenticator({ node, authorities, clock, recordUse });
  const readState = (): Promise<View> => authenticator.readCurrentState();
  const mountLogin = createLoginRoutes({ readState, cluster: api.cluster, clock, log });
  for (const host of hosts) {
    if (tls === undefined)
      log.warn("serving the API without TLS: every user on this host has root access through this address", {
        host: formatHostUrl(host),
      });
    const socket = { host: host.address, port: host.port, ...(certificate && { certificate }) };
    try {
      const server = await api.listen(socket, (request) => authenticator.authenticate(request));
      mountLogin(server);
      mountDashboard?.(server);
      server.on("request", (request, response) => authenticator.trackAccessChange(request, response));
    } catch (error) {
      throw toListenError(error, host);
    }
  }
}

/** Imports the dashboard lazily, because most nodes do not serve it. */
async function loadDashboard(): Promise<(server: Server) => void> {
  const [{ findUiDirectory: findPages }, { addDashboard }] = await Promise.all([
    import("../../dashboard/server/static-files.ts"),
    import("../../dashboard/server/remote.ts"),
  ]);
  const pages = findPages();
  if (pages !== undefined) return (server) => addDashboard(server, pages);
  throw new SkeinError("UNAVAILABLE", { reason: '--dashboard: the dashboard has not been built: run "npm run build"' });
}

async function createCertificateSource(
  { server, clientCa }: TlsFiles,
  options: RemoteApiOptions,
): Promise<CertificateSource> {
  if (server !== undefined) {
    const certificate = await readServerCertificate(server);
    return () => Promise.resolve(certificate);
  }
  const names = options.hosts.map(({ address }) => address).filter((address) => !isWildcard(address));
  const swarmCertificate = new ApiCertificate({ ...options, names, hasClientCa: clientCa !== undefined });
  return () => swarmCertificate.current();
}

function toListenError(error: unknown, host: TcpHost): unknown {
  const code = error instanceof Error && "code" in error ? error.code : undefined;
  const hints: Readonly<Record<string, string>> = {
    EADDRINUSE: "another process is listening on this port: stop it, or choose another port",
    EADDRNOTAVAIL: "the address is not assigned to this host: choose a local address, or 0.0.0.0 for all addresses",
  };
  const reason = hints[String(code)] ?? getErrorMessage(error);
  return new SkeinError("UNAVAILABLE", { reason: `--host ${formatHostUrl(host)}: ${reason}` }, error);
}
