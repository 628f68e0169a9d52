/*
 * The rules that preserve the end of a gRPC response between the router and the edge.
 *
 * HAProxy 3 uses HTTP/2 for this hop, with a new connection for each call. HAProxy 2 must use HTTP/1.1, because it may
 * send no status 502 over HTTP/2. That needs two corrections:
 *
 * - Only a chunked response can have trailers.
 * - An error without a message has its `grpc-status` in the headers, and the stream must end with those headers. A
 *   chunked response would end with an extra, empty frame. HAProxy can skip this rule if the task ends the call while
 *   the client's stream is still open.
 */

export const grpcRouteRules: readonly string[] = [
  ".if version_atleast(3.0)",
  "default-server proto h2 max-reuse 0",
  ".endif",
];

export const grpcTaskRules: readonly string[] = [
  ".if version_before(3.0)",
  "http-response del-header content-length if { res.hdr(content-type) -m beg application/grpc }",
  "http-response set-header content-length 0 if { res.hdr(grpc-status) -m found }",
  ".endif",
];
