/**
 * A node serves a placeholder API certificate until it has a trusted certificate. This constant is the organization
 * name in the placeholder's issuer field. The issuer's common name explains why the trusted certificate is missing.
 */
export const noticeOrganization = "skein-notice";
