import { SkeinError } from "../../error.ts";

/** Throws NOT_IMPLEMENTED if the socket failed because an older leader rejected the TLS protocol of node channels. */
export function requireChannelSupport(socketError: NodeJS.ErrnoException | null): void {
  if (socketError?.code !== "ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL") return;
  const reason = "the leader runs an older version of Skein that cannot connect nodes: upgrade the managers";
  throw new SkeinError("NOT_IMPLEMENTED", { reason });
}
