import { noticeOrganization } from "../../base/certificate-notice.ts";

const handshakeTimeoutMs = 5_000;

/**
 * Returns the reason why a node has no trusted certificate. Such a node presents a placeholder certificate, and puts
 * the reason in the issuer name. Returns undefined for any other certificate. This function cannot verify the
 * connection, so it sends no credentials or requests.
 */
export function readCertificateNotice({
  host,
  port,
}: {
  readonly host: string;
  readonly port: number;
}): Promise<string | undefined> {
  const { connect } = process.getBuiltinModule("node:tls");
  return new Promise((resolve) => {
    const socket = connect({ host, port, rejectUnauthorized: false, timeout: handshakeTimeoutMs }, () => {
      const { issuer } = socket.getPeerCertificate();
      resolve(issuer?.O === noticeOrganization ? String(issuer.CN) : undefined);
      socket.destroy();
    });
    for (const event of ["error", "timeout"]) socket.on(event, () => socket.destroy());
    socket.once("close", () => resolve(undefined));
  });
}
