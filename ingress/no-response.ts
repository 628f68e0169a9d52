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
 * A GET or HEAD request therefore does not need the filter. HAProxy has no condition for filters, so a converter selects
 * the requests that need it, and the filter's constructor declines all others.
 *
 * A call of the filter is expensive, because HAProxy creates a dozen Lua objects for its arguments. A converter has no
 * such arguments, so another converter switches the filter off as soon as the request has a response.
 *
 * Before version 2.8, HAProxy ends an HTTP/2 stream normally even if the task has truncated the response. The filter
 * therefore watches a body that does not arrive together with its headers, and resets the stream if the body is cut off.
 * Versions 2.8.0 to 2.8.14 have the same fault for chunked bodies, but end the stream before they call the filter.
 *
 * HAProxy 2.4 has no Lua filters, so it uses the action for all requests that cannot be repeated, except large uploads.
 */

/** Change the number whenever the script changes, so that an upgrade reloads the proxy. */
export const noResponseScriptFile = "no-response-5.lua";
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
  ".if version_atleast(2.5)",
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
  "filter lua.no_response",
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

export const noResponseScript = String.raw`
local function get_duration(txn)
  return txn.f:date(0, "ms") - txn:get_var("txn.start")
end

-- An empty request channel stops receiving only if the client has left. HAProxy 2.4 has no method to check this.
local function has_client_left(request)
  return request.may_recv ~= nil and not request:may_recv() and request:output() == 0
end

-- Writes a line in the format of the access log. HAProxy logs at most the last delivery of a request.
local function log_failure(txn, slot, status)
  local backend = txn.f:be_name()
  local task = slot and core.backends[backend].servers[slot]:get_addr():match("^[^:]*") or "-"
  local url = txn:get_var("txn.url"):gsub('[]"\\]', "\\%0")
  local time, client = txn:get_var("txn.start") / 1000, txn:get_var("txn.client")
  local format = "%s %.3f %s %d/--/- 0 %d %s %s %s"
  txn:Info(format:format(backend, time, client, status, get_duration(txn), task, txn.sf:method(), url))
end

local function respond(txn)
  local status, body = 502, "502 Bad Gateway: the application sent no valid response\n"
  if get_duration(txn) >= (txn:get_var("txn.timeout") or ${responseTimeoutMs}) then
    status, body = 504, "504 Gateway Timeout: the application did not respond in time\n"
  end
  local headers = { ["content-type"] = { "text/plain" }, ["cache-control"] = { "no-store" } }
  local path = txn:get_var("txn.error_page")
  local page = path and io.open(path)
  if page then
    body, headers["content-type"] = page:read("a"), { "text/html; charset=utf-8" }
    page:close()
  end
  log_failure(txn, txn.f:srv_name(), status)
  txn:set_var("txn.has_failed", true)
  txn:done(txn:reply({ status = status, headers = headers, body = body }))
end

core.register_action("start_last_delivery", { "tcp-res" }, function(txn)
  txn:unset_var("txn.may_repeat")
  log_failure(txn, txn:get_var("txn.first_slot"), 502)
end)

core.register_action("handle_no_response", { "tcp-res" }, function(txn)
  if not has_client_left(txn.req) then respond(txn) end
end)

if core.register_filter then
  local Filter = { id = "no response", flags = filter.FLT_CFG_FL_HTX }
  Filter.__index = Filter
  -- The filter of each request that has no response yet. HAProxy runs the constructor and the converters in the
  -- request's coroutine, which is the key.
  local waiting = setmetatable({}, { __mode = "k" })

  core.register_converters("start_waiting", function()
    waiting[coroutine.running()] = setmetatable({ http_headers = false, end_analyze = Filter.end_analyze }, Filter)
    return true
  end)

  function Filter:new()
    return waiting[coroutine.running()]
  end

  function Filter:end_analyze(txn, channel)
    local has_response = txn:get_var("txn.has_response") or txn:get_var("txn.has_failed")
    if not has_response and not channel:is_resp() then return filter.CONTINUE end
    -- Skip all further calls for this request.
    self.end_analyze = false
    -- The action has responded. An error keeps that response, and ends the request, which would otherwise stay open.
    if txn:get_var("txn.has_failed") then return filter.ERROR end
    if has_response then return filter.CONTINUE end
    -- If an upload fails, HAProxy 2 forwards a response that is already in the buffer without running any rules.
    if not channel:may_recv() and txn.f:res_len() == 0 then respond(txn) end
    return filter.CONTINUE
  end

  local function reset_stream(self, txn, channel)
    if not channel:is_resp() then return filter.CONTINUE end
    self.end_analyze = false
    -- If the task's connection is still open, the client has left.
    if txn.http_res:eom() or channel:may_recv() then return filter.CONTINUE end
    -- After the reply, HAProxy no longer counts the abort. A full buffer means that a slow client has left.
    if channel:output() < 16384 then txn.f:sc1_inc_gpc0() end
    -- The access log shows this status instead of the reply's status.
    txn:set_var("txn.has_failed", txn:get_var("txn.watched_status"))
    -- HAProxy cannot encode a response with this status, so it resets the stream with INTERNAL_ERROR.
    local reply = txn:reply()
    reply.status = 99
    txn:done(reply)
  end

  local function watch_body(self, _, message)
    if message:eom() then return filter.CONTINUE end
    self.end_analyze = reset_stream
    -- Only a data filter gets the call of http_end. HAProxy does not call this number, but takes it as the size to forward.
    self.http_payload = 0x7fffffff
    filter.register_data_filter(self, message.channel)
    return filter.CONTINUE
  end

  function Filter:http_end()
    self.end_analyze = false
    return filter.CONTINUE
  end

  -- HAProxy only calls the methods that the class has.
  function Filter.http_headers() end
  function Filter.http_payload() end

  core.register_converters("finish_waiting", function(watched_status)
    local request = coroutine.running()
    local instance = waiting[request]
    waiting[request] = nil
    if instance then instance.end_analyze, instance.http_headers = false, watched_status ~= "0" and watch_body end
    return true
  end)

  core.register_filter("no_response", Filter, function(instance) return instance end)
end
`;
