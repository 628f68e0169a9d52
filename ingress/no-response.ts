/*
 * Handles a task that closes its connection without a response.
 *
 * HAProxy often passes such a failure on by closing the client's connection or sending REFUSED_STREAM, and logs nothing.
 * Clients then send the request again, even a POST. A Lua filter is still called at the end of such a request. It
 * responds with status 502, and writes the log line.
 *
 * HAProxy also has only one retry counter, so it would repeat a GET that crashes its task as often as it retries a refused
 * connection. `tcp-response` rules run for each delivery, before HAProxy handles a failure. On the second delivery, they
 * wait for the response. If there is none, a Lua action responds before HAProxy can repeat the request again.
 *
 * A GET or HEAD request therefore needs the filter only after that action, to end the request. One converter selects the
 * other requests, and another converter switches the filter off as soon as the request has a response. See
 * `lua/request-filter.lua`.
 *
 * Before version 2.8, HAProxy ends an HTTP/2 stream normally even if the task has truncated the response. The filter
 * therefore watches a body that does not arrive together with its headers, and resets the stream if the body is cut off.
 * Versions 2.8.0 to 2.8.14 have the same fault for chunked bodies, but end the stream before they call the filter.
 *
 * HAProxy 2.4 has no Lua filters, so it uses the action for all requests that cannot be repeated, except large uploads.
 */

export const responseTimeoutMs = 3_600_000;
export const maxRetries = 10;

const mayRepeat = "{ var(txn.may_repeat) -m found }";
const hasFailed = "{ var(txn.has_failed) -m found }";
const isRepeated = "{ var(txn.first_slot) -m found }";
const hasFilter = "{ var(txn.has_filter) -m found }";
const useFilter = "http-request set-var(txn.has_filter) bool(1),lua.start_waiting";

export const noResponseFrontendRules: readonly string[] = [
  "http-request set-var(txn.start) date(0,ms)",
  "http-request set-var(txn.may_repeat) bool(1) if { method GET HEAD OPTIONS DELETE } !{ req.hdr_val(content-length) gt 0 } !{ req.hdr(transfer-encoding) -m found }",
  `http-request disable-l7-retry unless ${mayRepeat}`,
  ".if version_atleast(2.8)",
  `${useFilter} unless ${mayRepeat} { method GET HEAD }`,
  ".elif version_atleast(2.5)",
  `${useFilter} unless ${mayRepeat} { method GET HEAD } { fc_http_major 1 }`,
  ".endif",
  ".if version_before(2.8)",
  // A gRPC client detects a truncated response, because the trailers are missing.
  "http-response set-var(txn.received) res.body_len if { fc_http_major 2 } !{ status 101 204 304 } !{ res.hdr(content-type) -i -m beg application/grpc }",
  "http-response set-var(txn.watched_status) status if { var(txn.received) -m found } !{ res.hdr_val(content-length),sub(txn.received) -m int le 0 }",
  ".endif",
];

const deliveryRules: readonly string[] = [
  `tcp-response content lua.start_last_delivery if ${mayRepeat} ${isRepeated}`,
  `tcp-response content set-var(txn.first_slot) srv_name if ${mayRepeat}`,
  // If refused connections have used up the retries, the first delivery is also the last.
  ".if version_atleast(3.0)",
  `tcp-response content unset-var(txn.may_repeat) if { txn.conn_retries ge ${maxRetries} } !${hasFilter}`,
  ".elif version_atleast(2.5)",
  `tcp-response content set-var-fmt(txn.retries) %rc unless ${hasFilter}`,
  `tcp-response content unset-var(txn.may_repeat) if { var(txn.retries) -m int ge ${maxRetries} }`,
  ".endif",
  // Wait only if necessary. During the wait, HAProxy 2 passes a closed connection on to the client, which breaks both a
  // repetition and an early response to an upload.
  `tcp-response content accept if ${mayRepeat}`,
];

/**
 * The rules that all routes share. They run before a backend's own rules. A rule that waits cannot be shared, because
 * HAProxy 2.6 skips the shared rules when it resumes.
 */
export const noResponseSharedRules: readonly string[] = [
  ".if version_atleast(2.5)",
  ...deliveryRules,
  `tcp-response content accept unless ${isRepeated}`,
  // This rule also runs for the responses of the proxy itself. It must not call Lua while the script responds.
  `http-after-response set-var(txn.has_response) var(txn.watched_status,0),lua.finish_waiting if ${hasFilter} !${hasFailed}`,
  ".endif",
];

export const noResponseBackendRules: readonly string[] = [
  ".if version_atleast(2.5)",
  "filter lua.request",
  ".else",
  ...deliveryRules,
  "tcp-response content accept if { var(txn.size) -m found }",
  ".endif",
  // This is about the longest delay that HAProxy accepts. `timeout server` ends the wait.
  "tcp-response inspect-delay 24d",
  "tcp-response content lua.handle_no_response unless { res.len gt 0 }",
  // An interim response also ends the wait, so a later failure would cause another repetition.
  `tcp-response content lua.handle_no_response if ${isRepeated} { status 102 103 }`,
];
