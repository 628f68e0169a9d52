import type { ForwardAuth } from "../model/http/route-options.ts";
import { renderDeleteRule } from "./option-rules.ts";
import type { AuthTarget } from "./proxy-state.ts";

/*
 * Forward authentication, with Traefik's contract. HAProxy has no subrequests, so a Lua action sends the request's
 * headers to a private frontend. That frontend selects the backend of the authentication service's route. The subrequest
 * is therefore balanced and drained like any other request, and cannot bypass that route's allow list or password.
 */

/** Change the number whenever the script changes, so that an upgrade reloads the proxy. */
export const forwardAuthScriptFile = "forward-auth-1.lua";

const routeHeader = "x-skein-auth-route";
/** The identity headers of oauth2-proxy, Authelia and authentik. They are deleted even if the route does not list them. */
const identityPrefixes = ["x-auth-request-", "x-authentik-"];
const identityHeaders = [
  ...["user", "groups", "name", "email"].map((field) => `remote-${field}`),
  ...["user", "groups", "email", "preferred-username", "access-token"].map((field) => `x-forwarded-${field}`),
];
const identityPattern = `^(${[...identityPrefixes, ...identityHeaders.map((name) => `${name}$`)].join("|")})`;

/** Returns the key under which the route map has the backend of an authentication service's route. */
export function getAuthKey(routeId: string): string {
  return `auth://${routeId}|`;
}

/**
 * Returns the route map's entry with the current target of a protected route's checks. Around a reload, one HAProxy worker
 * sends its checks to the private frontend of the other worker, whose route may name another service.
 */
export function getCheckEntry(
  routeId: string,
  backend: string,
  host: string,
  path: string,
): Readonly<Record<string, string>> {
  return { [`check://${routeId}|`]: [backend, host, path].join("|") };
}

/** Returns the rules of the private frontend. They set the variables that the rules of a route's backend read. */
export function renderAuthFrontendLines(configDirectory: string, mapFile: string): readonly string[] {
  return [
    `bind ${getSocket(configDirectory)} mode 600`,
    "http-request set-var(txn.client) req.hdr_ip(x-forwarded-for)",
    "http-request set-var(txn.scheme) req.hdr(x-forwarded-proto)",
    `http-request set-var(txn.route) req.hdr(${routeHeader}),field(1,|)`,
    `http-request set-var(txn.protected) req.hdr(${routeHeader}),field(2,|)`,
    `http-request del-header ${routeHeader}`,
    `http-request set-var(txn.backend) str(auth://),concat(,txn.route,|),map_beg(${mapFile})`,
    `http-request set-var(txn.check) str(check://),concat(,txn.protected,|),map_beg(${mapFile}) unless { var(txn.backend) -m found }`,
    "acl has_other_target var(txn.check) -m found",
    "http-request set-var(txn.backend) var(txn.check),field(1,|) if has_other_target",
    // Also replace the path, because this service might respond to the other service's path with status 200.
    "http-request set-header host %[var(txn.check),field(2,|)] if has_other_target",
    "http-request set-pathq %[var(txn.check),field(3,|)] if has_other_target",
    "http-request set-var(txn.url) base",
    "http-request deny deny_status 503 unless { var(txn.backend) -m found }",
  ];
}

/** Returns the rules of a protected route. A request passes only if the script has reported success. */
export function renderForwardAuthRules(
  configDirectory: string,
  routeId: string,
  { path, headers }: ForwardAuth,
  target: AuthTarget | undefined,
): readonly string[] {
  if (target === undefined) return ["http-request deny deny_status 503"];
  const names = headers.map((name) => name.toLowerCase());
  // The authentication service needs the client's credentials, even if its response replaces them.
  const isCredential = (name: string): boolean => name === "authorization" || name === "cookie";
  const routeIds = `${target.routeId}|${routeId}`;
  const scriptArguments = [getSocket(configDirectory), routeIds, target.host, path, `,${names.join()}`];
  return [
    `http-request del-header '${identityPattern.replaceAll("-", "[-_]")}' -m reg`,
    ...names.filter((name) => !isCredential(name)).map(renderDeleteRule),
    `http-request lua.forward_auth ${scriptArguments.map((argument) => `'${argument}'`).join(" ")}`,
    "http-request use-service lua.relay_auth_response if { var(txn.auth) -m str denied }",
    "http-request deny deny_status 503 unless { var(txn.auth) -m str allowed }",
    ...names.filter(isCredential).map(renderDeleteRule),
    ...headers.map((name, index) => {
      const variable = `var(txn.identity${index + 1})`;
      return `http-request add-header ${name} %[${variable}] if { ${variable} -m found }`;
    }),
  ];
}

function getSocket(configDirectory: string): string {
  return `unix@${configDirectory}/../run/auth.sock`;
}

/** Sets `txn.auth` to "allowed" or "denied". It stays unset if the authentication service is unavailable. */
export const forwardAuthScript = String.raw`
-- In HAProxy 2.6, a socket can stall if the script reads more than one buffer.
local timeout_seconds, max_response_bytes = 30, 32768

local connection_headers = {}
for name in ("connection keep-alive proxy-connection te trailer transfer-encoding upgrade content-length"):gmatch("%S+") do
  connection_headers[name] = true
end

-- The service decides by the forwarding headers, so it must not receive any that a client has set.
local function is_sent(name)
  name = name:lower():gsub("_", "-")
  if connection_headers[name] or name == "host" or name == "expect" or name == "${routeHeader}" then return false end
  return not name:find("^x%-forwarded%-") and not name:find("^x%-original%-")
end

local function format_request(txn, route, host, path)
  -- Send the host that selected the route. The Host header could be spelled so that the service reads another host.
  local port = txn.sf:req_fhdr("host"):match("^[^:]*(:%d+)$") or ""
  local lines = {
    "GET " .. path .. " HTTP/1.1",
    "host: " .. host,
    "connection: close",
    "${routeHeader}: " .. route,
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
  return { status = tonumber(status), headers = headers, body = headers["transfer-encoding"] and decode_chunks(body) or body }
end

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
`;
