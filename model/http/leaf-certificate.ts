/** Returns the first certificate in a secret's base64 data, in PEM format. */
export function findLeafCertificate(data: string | undefined): string | undefined {
  return /-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/.exec(atob(data ?? ""))?.[0];
}
