/**
 * Marks a placeholder API certificate. An issuer with this organization has a common name that explains why the node
 * has no trusted certificate.
 */
export const noticeOrganization = "skein-notice";
