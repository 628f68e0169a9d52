/*
 * Limits the size of request bodies. HAProxy's rules see only the declared length and the first buffer, so a Lua filter
 * counts a body without a declared length while it is forwarded. The task never receives more than the limit.
 */

/** Change the number whenever the script changes, so that an upgrade reloads the proxy. */
export const bodyLimitScriptFile = "body-limit-3.lua";

const message = String.raw`413 Content Too Large\n`;
const lengthRequired = String.raw`411 Length Required: send Content-Length, because max-body needs HAProxy 2.6 for other bodies\n`;

export function renderBodyLimitRules(maxBytes: number): readonly string[] {
  const hasLength = "{ req.hdr(content-length) -m found }";
  const isTooLarge = `{ req.hdr_val(content-length) gt ${maxBytes} }`;
  return [
    // HAProxy 2 resets a connection that has unread data, and many clients then never read the response. A client that
    // waits for "100 Continue" has sent no data.
    ".if version_before(3.0)",
    `http-request use-service lua.reject_body if ${isTooLarge} !{ req.hdr(expect) -m found }`,
    "http-request set-var(txn.discard_ms) int(3000)",
    ".endif",
    `http-request return status 413 content-type text/plain string "${message}" if ${isTooLarge}`,
    ".if version_atleast(2.5)",
    `http-request set-var(txn.max_body) int(${maxBytes}) unless ${hasLength}`,
    "filter lua.body_limit",
    "http-after-response set-var(txn.has_response) bool(1)",
    // HAProxy responds to an error of a filter with status 400.
    'http-error status 400 content-type text/plain string "the request is too large or malformed\\n"',
    "http-after-response set-status 413 if { var(txn.is_too_large) -m found } { status 400 }",
    ".else",
    // This version has no Lua filters, so it requires a declared length.
    `http-request wait-for-body time 10s at-least 1 unless ${hasLength}`,
    `http-request return status 411 content-type text/plain string "${lengthRequired}" if !${hasLength} { req.body_len gt 0 }`,
    ".endif",
  ];
}

export const bodyLimitScript = `
local function discard_body(applet, seconds)
  local deadline = core.now().sec + seconds
  while core.now().sec < deadline and #(applet:receive(65536) or "") > 0 do end
end

core.register_service("reject_body", "http", function(applet)
  -- An HTTP/2 response is complete only when this function returns, and a client may stop sending when it sees the status.
  local is_http2 = applet.f:fc_http_major() == 2
  if is_http2 then discard_body(applet, 3) end
  local body = "${message}"
  applet:set_status(413)
  applet:add_header("content-type", "text/plain")
  applet:add_header("content-length", tostring(#body))
  -- The client must not send its next request before the rest of the body.
  if not is_http2 then applet:add_header("connection", "close") end
  applet:start_response()
  applet:send(body)
  if not is_http2 then discard_body(applet, 30) end
end)

if core.register_filter then
  local Filter = { id = "body limit", flags = filter.FLT_CFG_FL_HTX }
  Filter.__index = Filter

  function Filter:new()
    return setmetatable({}, Filter)
  end

  function Filter:http_headers(txn, message)
    -- Skip the call for the response.
    self.http_headers = false
    if message:is_resp() then return filter.CONTINUE end
    self.remaining = txn:get_var("txn.max_body")
    if self.remaining then filter.register_data_filter(self, message.channel) end
    return filter.CONTINUE
  end

  -- This method cannot return an error, so it discards the data beyond the limit.
  function Filter:http_payload(txn, message)
    local was_too_large = self.remaining < 0
    self.remaining = self.remaining - #(message:body() or "")
    if self.remaining >= 0 then return end
    message:remove()
    -- If the body ends before the deadline, http_end responds, and no unread data resets the connection.
    local now = txn.f:date(0, "ms")
    self.deadline = self.deadline or now + (txn:get_var("txn.discard_ms") or 0)
    -- A client may stop sending. Always renew the timer, because HAProxy would loop on a timer that has expired.
    filter.wake_time(500)
    if now < self.deadline then return end
    -- A reply empties the buffer, so it is safe only if HAProxy has nothing left to forward, not even the headers.
    if not was_too_large or message:input() > 0 or message:eom() or txn:get_var("txn.has_response") then return end
    if txn:get_var("txn.has_failed") then return end
    -- See no-response.ts. The access log shows this status.
    txn:set_var("txn.has_failed", 413)
    txn:done(txn:reply({ status = 413, headers = { ["content-type"] = { "text/plain" } }, body = "${message}" }))
  end

  function Filter:http_end(txn)
    if self.remaining >= 0 then return filter.CONTINUE end
    txn:set_var("txn.is_too_large", 1)
    return filter.ERROR
  end

  core.register_filter("body_limit", Filter, function(instance) return instance end)
end
`;
