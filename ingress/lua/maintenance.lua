-- Serves the maintenance page from the route map. See runtime-options.ts. `http-request return` cannot serve a
-- variable unchanged, because it escapes line breaks.

core.register_service("maintenance", "http", function(applet)
  local page = applet.c:b64dec(applet:get_var("txn.page") .. (applet:get_var("txn.page_rest") or ""))
  applet:set_status(503)
  applet:add_header("content-type", "text/html; charset=utf-8")
  applet:add_header("cache-control", "no-store")
  applet:add_header("content-length", tostring(#page))
  applet:start_response()
  if applet.method ~= "HEAD" then applet:send(page) end
end)
