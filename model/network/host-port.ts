/**
 * Splits "10.0.0.1:2377", "[fd00::1]:2377" or "name:2377" and strips the brackets. An unbracketed IPv6 address is never
 * split, because its last group is indistinguishable from a port.
 */
export function splitHostPort(text: string): { readonly host: string; readonly port: number | undefined } {
  const [, inBrackets, plain, port] = /^(?:\[([^\]:]*:[^\]]*)\]|([^:]*))(?::(\d+))?$/.exec(text) ?? [];
  return { host: inBrackets ?? plain ?? text, port: port === undefined ? undefined : Number(port) };
}

export function joinHostPort(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

export function getHost(address: string): string {
  return splitHostPort(address).host;
}
