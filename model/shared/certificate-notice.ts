/**
 * The organization name in the issuer field of the placeholder API certificate. A node serves the placeholder until it
 * has a trusted certificate. The issuer's common name explains why the trusted certificate is missing.
 */
export const noticeCertificateOrganization = "skein-notice";
