-- Rejects a request body that is too large. See body-limit.ts.

local body = "413 Content Too Large\n"

local function discard_body(applet, seconds)
  local deadline = core.now().sec + seconds
  while core.now().sec < deadline and #(applet:receive(65536) or "") > 0 do end
end

core.register_service("reject_body", "http", function(applet)
  -- An HTTP/2 response is complete only when this function returns, and a client may stop sending after the status.
  local is_http2 = applet.f:fc_http_major() == 2
  if is_http2 then discard_body(applet, 3) end
  applet:set_status(413)
  applet:add_header("content-type", "text/plain")
  applet:add_header("cache-control", "no-store")
  applet:add_header("content-length", tostring(#body))
  -- The client must not send its next request before the rest of the body.
  if not is_http2 then applet:add_header("connection", "close") end
  applet:start_response()
  applet:send(body)
  if not is_http2 then discard_body(applet, 30) end
end)

-- This callback cannot return an error, so it discards the data beyond the limit.
local function count_payload(self, txn, message)
  if message:is_resp() then return end
  local was_too_large = self.remaining < 0
  self.remaining = self.remaining - #(message:body() or "")
  if self.remaining >= 0 then return end
  message:remove()
  -- If the body ends before the deadline, check_size responds, and no unread data resets the connection.
  local now = txn.f:date(0, "ms")
  self.deadline = self.deadline or now + (txn:get_var("txn.discard_ms") or 0)
  -- A client may stop sending. Always renew the timer, because HAProxy would loop on a timer that has expired.
  filter.wake_time(500)
  if now < self.deadline then return end
  -- A reply empties the buffer, so it is safe only if HAProxy has nothing left to forward, not even the headers.
  if not was_too_large or message:input() > 0 or message:eom() or txn:get_var("txn.has_response") then return end
  if txn:get_var("txn.has_failed") then return end
  -- See no-response.lua. The access log shows this status.
  txn:set_var("txn.has_failed", 413)
  local headers = { ["content-type"] = { "text/plain" }, ["cache-control"] = { "no-store" } }
  txn:done(txn:reply({ status = 413, headers = headers, body = body }))
end

local function check_size(self, txn)
  if self.remaining >= 0 then return filter.CONTINUE end
  txn:set_var("txn.is_too_large", 1)
  return filter.ERROR
end

local function start_counting(self, txn, message)
  self.http_headers = nil
  if message:is_resp() then return filter.CONTINUE end
  self.remaining, self.http_payload = txn:get_var("txn.max_body"), count_payload
  filter_body(self, message, check_size)
  return filter.CONTINUE
end

core.register_converters("count_body", function()
  use_filter().http_headers = start_counting
  return true
end)
