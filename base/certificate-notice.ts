/** The organization of an issuer whose common name is the reason why a node has no trusted certificate for its API. */
export const noticeOrganization = "skein-notice";
