/*
 * Limits the size of request bodies. HAProxy's rules see only the declared length and the first buffer, so a Lua filter
 * counts a body without a declared length while it is forwarded. The task never receives more than the limit.
 */

const message = String.raw`413 Content Too Large\n`;
const lengthRequired = String.raw`411 Length Required: send Content-Length, because max-body needs HAProxy 2.6 for other bodies\n`;

const isTooLarge = "{ var(txn.is_too_large) -m found }";
/** An HTTP/2 request can have a body that no header announces. */
const isUnsized = "{ var(txn.is_unsized) -m found }";
const hasLimit = "{ var(txn.max_body) -m found }";

export const bodyLimitFrontendRules: readonly string[] = [
  `http-request set-var(txn.is_too_large) bool(1) if ${hasLimit} { req.hdr_val(content-length),sub(txn.max_body) -m int gt 0 }`,
  "acl may_stream fc_http_major 2",
  "acl may_stream req.hdr(transfer-encoding) -m found",
  `http-request set-var(txn.is_unsized) bool(1) if ${hasLimit} may_stream !{ req.hdr(content-length) -m found }`,
  // HAProxy 2 resets a connection that has unread data, and many clients then never read the response. A client that
  // waits for "100 Continue" has sent no data.
  ".if version_before(3.0)",
  `http-request set-var(req.must_discard) bool(1) if ${isTooLarge} !{ req.hdr(expect) -m found }`,
  `http-request set-var(txn.discard_ms) int(3000) if ${isUnsized}`,
  ".endif",
  ".if version_atleast(2.5)",
  // An ordinary GET request is already complete, so it neither waits nor needs the filter.
  `http-request wait-for-body time 15s at-least 1 if ${isUnsized} METH_GET`,
  `http-request unset-var(txn.is_unsized) if ${isUnsized} METH_GET { req.body_len eq 0 }`,
  `http-request set-var(txn.is_unsized) bool(1),lua.count_body if ${isUnsized}`,
  `http-after-response set-var(txn.has_response) bool(1) if ${isUnsized}`,
  `http-after-response set-status 413 if ${isTooLarge} { status 400 }`,
  ".endif",
];

/** HAProxy responds to an error of a filter with status 400. */
export const bodyLimitSharedLine =
  'http-error status 400 content-type text/plain string "the request is too large or malformed\\n"';

export const bodyLimitBackendRules: readonly string[] = [
  ".if version_before(3.0)",
  "http-request use-service lua.reject_body if { var(req.must_discard) -m found }",
  ".endif",
  `http-request return status 413 content-type text/plain string "${message}" hdr Cache-Control no-store if ${isTooLarge}`,
  // This version has no Lua filters, so it requires a declared length.
  ".if version_before(2.5)",
  `http-request wait-for-body time 10s at-least 1 if ${isUnsized}`,
  `http-request return status 411 content-type text/plain string "${lengthRequired}" hdr Cache-Control no-store if ${isUnsized} { req.body_len gt 0 }`,
  ".endif",
];
