import { noticeCertificateOrganization } from "../../model/shared/certificate-notice.ts";

const handshakeTimeoutMs = 5_000;

/**
 * Returns the reason why a node has no trusted certificate. In that case, the node presents a placeholder certificate
 * with the reason in its issuer name. Returns undefined if the node presents any other certificate. The connection
 * cannot be verified, so this function sends no credentials or requests over it.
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
      resolve(issuer?.O === noticeCertificateOrganization ? String(issuer.CN) : undefined);
      socket.destroy();
    });
    for (const event of ["error", "timeout"]) socket.on(event, () => socket.destroy());
    socket.once("close", () => resolve(undefined));
  });
}
