-- The responses that `http-request return` cannot send.

local function respond(applet, status, content_type, body)
  applet:set_status(status)
  applet:add_header("content-type", content_type)
  applet:add_header("cache-control", "no-store")
  applet:add_header("content-length", tostring(#body))
  applet:start_response()
  if applet.method ~= "HEAD" then applet:send(body) end
end

-- `http-request return` would escape the line breaks of a variable. See runtime-options.ts.
core.register_service("maintenance", "http", function(applet)
  local page = applet.c:b64dec(applet:get_var("txn.page") .. (applet:get_var("txn.page_rest") or ""))
  respond(applet, 503, "text/html; charset=utf-8", page)
end)

-- The following services reject an HTTP/2 upload. See rejected-upload.ts.

core.register_service("reject_401", "http", function(applet)
  applet:add_header("www-authenticate", 'Basic realm="Restricted"')
  respond(applet, 401, "text/plain", "401 Unauthorized\n")
end)

core.register_service("reject_403", "http", function(applet)
  respond(applet, 403, "text/plain", "403 Forbidden\n")
end)

core.register_service("reject_429", "http", function(applet)
  local period_ms = tonumber(applet:get_var("txn.rate_limit"):match("|(%d+)|"))
  applet:add_header("retry-after", tostring((period_ms + 999) // 1000))
  respond(applet, 429, "text/plain", "429 Too Many Requests\n")
end)
