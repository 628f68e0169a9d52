-- Sets `txn.auth` to "allowed" or "denied". It stays unset if the authentication service is unavailable.
-- See forward-auth.ts.

-- In HAProxy 2.6, a socket can stall if the script reads more than one buffer.
local timeout_seconds, max_response_bytes = 30, 32768
-- forward-auth.ts has one rule per cookie, and the buffers have room for this size next to the route's own headers.
local max_cookies, max_cookie_bytes = 8, 12288

local route_header = "x-skein-auth-route"
local connection_headers = {}
local connection_names = "connection keep-alive proxy-connection te trailer transfer-encoding upgrade content-length"
for name in connection_names:gmatch("%S+") do
  connection_headers[name] = true
end

-- The service decides by the forwarding headers, so it must not receive any that a client has set.
local function is_sent(name)
  name = name:lower():gsub("_", "-")
  if connection_headers[name] or name == "host" or name == "expect" or name == route_header then return false end
  return not name:find("^x%-forwarded%-") and not name:find("^x%-original%-")
end

local function format_request(txn, route, host, path)
  -- Send the host that selected the route. The Host header could be spelled so that the service reads another host.
  local port = txn.sf:req_fhdr("host"):match("^[^:]*(:%d+)$") or ""
  local lines = {
    "GET " .. path .. " HTTP/1.1",
    "host: " .. host,
    "connection: close",
    route_header .. ": " .. route,
    "x-forwarded-method: " .. txn.sf:method(),
    "x-forwarded-proto: " .. txn:get_var("txn.scheme"),
    "x-forwarded-host: " .. txn:get_var("txn.host") .. port,
    "x-forwarded-uri: " .. txn.sf:pathq(),
    "x-forwarded-for: " .. txn:get_var("txn.client"),
  }
  for line in txn.sf:req_hdrs():gmatch("[^\r\n]+") do
    if is_sent(line:match("^[^:]*")) then lines[#lines + 1] = line end
  end
  return table.concat(lines, "\r\n") .. "\r\n\r\n"
end

local function exchange(address, request)
  local socket, parts, size = core.tcp(), {}, 0
  socket:settimeout(timeout_seconds)
  if socket:connect(address) and socket:send(request) then
    while size < max_response_bytes do
      local part = socket:receive(16384)
      if not part or #part == 0 then break end
      parts[#parts + 1], size = part, size + #part
    end
  end
  socket:close()
  return table.concat(parts)
end

local function decode_chunks(data)
  local chunks, position = {}, 1
  while true do
    local digits, start = data:match("^(%x+)\r\n()", position)
    local size = digits and tonumber(digits, 16) or 0
    if size == 0 then return table.concat(chunks) end
    chunks[#chunks + 1], position = data:sub(start, start + size - 1), start + size + 2
  end
end

-- HAProxy has parsed and formatted this response, so its syntax is strict.
local function parse_response(data)
  local status, head, body = data:match("^HTTP/1%.%d (%d%d%d)[^\n]*(.-\n)\r\n(.*)$")
  if not status then return nil end
  if status:find("^1") then return parse_response(body) end
  local headers = {}
  for name, value in head:gmatch("\n([^:\n]+): ?([^\r]*)") do
    name = name:lower()
    headers[name] = headers[name] or {}
    table.insert(headers[name], value)
  end
  if headers["transfer-encoding"] then body = decode_chunks(body) end
  return { status = tonumber(status), headers = headers, body = body }
end

-- A large session is split into several cookies, so the browser must get either all cookies or none.
local function save_cookies(txn, cookies)
  if not cookies or #cookies > max_cookies or #table.concat(cookies) > max_cookie_bytes then return end
  for index, cookie in ipairs(cookies) do txn:set_var("txn.cookie" .. index, cookie) end
  txn:set_var("txn.cookie_count", #cookies)
end

-- The application responds after the check, so its cookie is newer. For example, it may have ended the session.
core.register_action("drop_replaced_cookies", { "http-res" }, function(txn)
  local is_set = {}
  for name in ("\n" .. txn.sf:res_hdrs()):gmatch("\nset%-cookie: ([^=\r]*)") do is_set[name] = true end
  for index = 1, txn:get_var("txn.cookie_count") do
    local variable = "txn.cookie" .. index
    if is_set[txn:get_var(variable):match("^[^=]*")] then txn:unset_var(variable) end
  end
end)

core.register_action("forward_auth", { "http-req" }, function(txn, address, route, host, path, names)
  local response = parse_response(exchange(address, format_request(txn, route, host, path)))
  if not response or (response.status >= 502 and response.status <= 504) then return end
  if response.status >= 300 then
    txn:set_priv(response)
    txn:set_var("txn.auth", "denied")
    return
  end
  local index = 0
  for name in names:gmatch("[^,]+") do
    index = index + 1
    local values = response.headers[name]
    if values then txn:set_var("txn.identity" .. index, table.concat(values, ", ")) end
  end
  save_cookies(txn, response.headers["set-cookie"])
  txn:set_var("txn.auth", "allowed")
end, 5)

core.register_service("relay_auth_response", "http", function(applet)
  local response = applet:get_priv()
  applet:set_status(response.status)
  for name, values in pairs(response.headers) do
    if not connection_headers[name] then
      for _, value in ipairs(values) do applet:add_header(name, value) end
    end
  end
  applet:add_header("content-length", tostring(#response.body))
  applet:start_response()
  if applet.method ~= "HEAD" then applet:send(response.body) end
end)
