-- The filter that no-response.lua and body-limit.lua share. HAProxy has no condition for filters, and creates two
-- coroutines per filter for every request, so a second filter would also slow down the requests that do not use it.
--
-- A converter in the frontend calls `use_filter`, and sets callbacks on the result. A call of a callback is expensive,
-- because HAProxy creates a dozen objects for its arguments, so the scripts remove each callback as early as possible.

-- HAProxy 2.4 has no Lua filters.
if not core.register_filter then return end

-- HAProxy runs the constructor and the converters in the request's coroutine, which is the key.
local instances = setmetatable({}, { __mode = "k" })
local get_request = coroutine.running

-- Returns the filter of the current request.
function use_filter()
  local request = get_request()
  local instance = instances[request] or {}
  instances[request] = instance
  return instance
end

local function end_body(instance, txn, message)
  -- A data filter would also receive the frames of a WebSocket, and HAProxy would then not apply the tunnel timeout.
  filter.unregister_data_filter(instance, message.channel)
  return instance[message:is_resp() and "on_response_end" or "on_request_end"](instance, txn)
end

-- Passes the message's body to `http_payload`, and calls `on_end` if the body is complete.
function filter_body(instance, message, on_end)
  instance[message:is_resp() and "on_response_end" or "on_request_end"] = on_end
  instance.http_end = end_body
  filter.register_data_filter(instance, message.channel)
end

local Filter = { id = "request", flags = filter.FLT_CFG_FL_HTX }

-- Every request needs an instance, because no-response.lua may add a callback when the request fails.
Filter.new = use_filter

-- HAProxy looks up a callback in the instance only if the class has that callback.
for _, name in ipairs({ "http_headers", "http_payload", "http_end", "end_analyze" }) do
  Filter[name] = function() end
end

core.register_filter("request", Filter, function(class) return class end)
