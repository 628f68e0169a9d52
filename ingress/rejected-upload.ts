/*
 * After an early response, HAProxy 3 discards the rest of an HTTP/1.1 upload and keeps the connection open. It discards
 * slightly less than one buffer per read. If the last read fills the buffer and includes the client's next request, that
 * request is never parsed. The proxy therefore tells the client not to reuse the connection.
 */

/** Bodies up to this size are discarded in one step. */
const maxSafeBodyBytes = 32_768;

/** These rules must precede every rule that responds without a task. */
export const rejectedUploadRules: readonly string[] = [
  ".if version_atleast(3.0)",
  `acl has_large_body req.hdr_val(content-length) gt ${maxSafeBodyBytes}`,
  "acl has_large_body req.hdr(transfer-encoding) -m found",
  "http-request set-var(txn.is_http1_upload) bool(1) if { fc_http_major 1 } has_large_body",
  "http-after-response set-header Connection close if { var(txn.is_http1_upload) -m found } { status ge 300 }",
  ".endif",
];

/**
 * Returns the rules that reject a request with `action`. After that action, HAProxy 2 cancels an unfinished HTTP/2 upload,
 * and clients then report a network error instead of the status. A Lua service discards the rest of the upload instead.
 */
export function renderRejectionRules(status: 401 | 403 | 429, action: string, condition: string): readonly string[] {
  return [
    ".if version_before(3.0)",
    `http-request use-service lua.reject_${status} if !METH_GET HTTP_2.0 ${condition}`,
    ".endif",
    `http-request ${action} if ${condition}`,
  ];
}
