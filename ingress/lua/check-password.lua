-- Sets `txn.password` to "correct" or "wrong". The script retries for 10 seconds while the checker is starting or
-- busy, and then leaves the variable unset. It caches a digest of correct credentials for each checker, so that a
-- user's password is hashed only once. See password-check.ts.

local function read_socket_path(link)
  local file = io.open(link)
  if not file then return nil end
  local path = file:read("a")
  file:close()
  return path
end

local function now_ms()
  local now = core.now()
  return now.sec * 1000 + now.usec // 1000
end

local function query(path, credentials, deadline)
  local socket = core.tcp()
  socket:settimeout(math.max(deadline - now_ms(), 100) / 1000)
  local line = socket:connect("unix@" .. path)
    and socket:send("GET / HTTP/1.0\r\nAuthorization: " .. credentials .. "\r\n\r\n")
    and socket:receive("*l")
  socket:close()
  return line and line:match("^HTTP/1%.%d (%d+)")
end

local function check(txn, link, cache)
  local credentials = txn.sf:req_fhdr("authorization")
  if #credentials > 2048 or not credentials:match("^%a+ +[%w+/=]+$") then return "wrong" end
  local deadline, delay = now_ms() + 10000, 20
  repeat
    local path = read_socket_path(link)
    local key = path and txn.c:base64(txn.c:sha2(path .. " " .. credentials))
    if key and txn.sc:in_table(key, "password-cache") == "1" then return "correct" end
    local status = path and query(path, credentials, deadline)
    if status == "401" then return "wrong" end
    if status == "204" then
      query(cache, key, deadline)
      return "correct"
    end
    core.msleep(math.max(1, math.min(delay, deadline - now_ms())))
    delay = math.min(2 * delay, 2000)
  until now_ms() >= deadline
end

core.register_action("check_password", { "http-req" }, function(txn, link, cache)
  local result = check(txn, link, cache)
  if result then txn:set_var("txn.password", result) end
end, 2)
