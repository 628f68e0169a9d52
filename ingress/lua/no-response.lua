-- Responds for a task that has closed its connection without a response. See no-response.ts.

-- `responseTimeoutMs` in no-response.ts.
local default_timeout_ms = 3600000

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
  local format = "%s %.3f %s %d/%s/- 0 %d %s %s %s"
  local state = status == 504 and "sH" or "SH" -- HAProxy's termination states for a timeout and a closed connection.
  txn:Info(format:format(backend, time, client, status, state, get_duration(txn), task, txn.sf:method(), url))
end

local function respond(txn)
  local status, body = 502, "502 Bad Gateway: the application sent no valid response\n"
  if get_duration(txn) >= (txn:get_var("txn.timeout") or default_timeout_ms) then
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

local function check_response(self, txn, channel)
  local has_response = txn:get_var("txn.has_response") or txn:get_var("txn.has_failed")
  if not has_response and not channel:is_resp() then return filter.CONTINUE end
  self.end_analyze = nil
  -- The action has responded. An error keeps that response, and ends the request, which would otherwise stay open.
  if txn:get_var("txn.has_failed") then return filter.ERROR end
  if has_response then return filter.CONTINUE end
  -- If an upload fails, HAProxy 2 forwards a response that is already in the buffer without running any rules.
  if not channel:may_recv() and txn.f:res_len() == 0 then respond(txn) end
  return filter.CONTINUE
end

core.register_action("handle_no_response", { "tcp-res" }, function(txn)
  if has_client_left(txn.req) then return end
  -- Only the filter can end the request. HAProxy 2.4 has no filters.
  if use_filter then use_filter().end_analyze = check_response end
  respond(txn)
end)

local function reset_stream(self, txn, channel)
  if not channel:is_resp() then return filter.CONTINUE end
  self.end_analyze = nil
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

local function stop_watching(self)
  self.end_analyze = nil
  return filter.CONTINUE
end

local function watch_body(self, _, message)
  if message:eom() then return filter.CONTINUE end
  self.end_analyze = reset_stream
  -- HAProxy does not call this number, but takes it as the size to forward.
  self.http_payload = self.http_payload or 0x7fffffff
  filter_body(self, message, stop_watching)
  return filter.CONTINUE
end

core.register_converters("start_waiting", function()
  use_filter().end_analyze = check_response
  return true
end)

core.register_converters("finish_waiting", function(watched_status)
  local instance = use_filter()
  instance.end_analyze = nil
  if watched_status ~= "0" then instance.http_headers = watch_body end
  return true
end)
