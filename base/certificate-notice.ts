/**
 * The organization name in the issuer field of the placeholder API certificate. A node serves this placeholder until it
 * has a trusted certificate. The common name in the issuer field explains why the trusted certificate is missing.
 */
export const noticeOrganization = "skein-notice";
