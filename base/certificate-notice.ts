/**
 * The issuer organization of a placeholder API certificate, which a node serves while it has no trusted certificate.
 * The issuer's common name then explains why the trusted certificate is missing.
 */
export const noticeOrganization = "skein-notice";
