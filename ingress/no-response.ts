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
 * HAProxy 2.4 has no Lua filters, so it uses the action for all requests that cannot be repeated, except large uploads.
 */

/** Change the number whenever the script changes, so that an upgrade reloads the proxy. */
export const noResponseScriptFile = "no-response-1.lua";
export const responseTimeoutMs = 3_600_000;

const mayRepeat = "{ var(txn.may_repeat) -m found }";
const isRepeated = "{ var(txn.first_slot) -m found }";

export const noResponseFrontendRules: readonly string[] = [
  "http-request set-var(txn.start) date(0,ms)",
  "http-request set-var(txn.may_repeat) bool(1) if { method GET HEAD OPTIONS DELETE } !{ req.hdr_val(content-length) gt 0 } !{ req.hdr(transfer-encoding) -m found }",
  `http-request disable-l7-retry unless ${mayRepeat}`,
  // This rule also runs for the responses of the proxy itself.
  "http-after-response set-var(txn.has_response) bool(1)",
];

/** These rules must follow every rule that responds without a task. */
export const noResponseBackendRules: readonly string[] = [
  `tcp-response content lua.start_last_delivery if ${mayRepeat} ${isRepeated}`,
  `tcp-response content set-var(txn.first_slot) srv_name if ${mayRepeat}`,
  // Wait only if necessary. During the wait, HAProxy 2 passes a closed connection on to the client, which breaks both a
  // repetition and an early response to an upload.
  `tcp-response content accept if ${mayRepeat}`,
  ".if version_atleast(2.5)",
  "filter lua.no_response",
  `tcp-response content accept unless ${isRepeated}`,
  ".else",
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
  if get_duration(txn) >= ${responseTimeoutMs} then
    status, body = 504, "504 Gateway Timeout: the application did not respond in time\n"
  end
  local headers = { ["content-type"] = { "text/plain" }, ["cache-control"] = { "no-store" } }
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

  function Filter:new()
    return setmetatable({}, Filter)
  end

  function Filter:end_analyze(txn, channel)
    local has_response = txn:get_var("txn.has_response")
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

  core.register_filter("no_response", Filter, function(instance) return instance end)
end
`;
