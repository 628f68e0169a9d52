/**
 * The issuer organization of the placeholder API certificate. A node serves the placeholder while it has no trusted
 * certificate. The placeholder's issuer common name explains why the trusted certificate is missing.
 */
export const noticeOrganization = "skein-notice";
