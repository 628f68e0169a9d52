import { parseDurationMs } from "../../../base/duration.ts";
import { isIpAddress } from "../../../base/ip/address.ts";
import { parseSize } from "../../../base/size.ts";
import {
  areOrigins,
  type Direction,
  findHeadersProblem,
  findIdentityHeadersProblem,
  type Header,
  isBodySize,
  isForwardAuth,
  isRateLimit,
  maxHeaders,
  maxOrigins,
} from "../../http/route-options.ts";
import { flag, listOf, matching, type ValueType } from "./value-types.ts";

/* The value types that only the settings of HTTP routes use. */

export type RouteTls =
  | { readonly kind: "auto" | "internal" | "off" }
  /** The secret contains the certificate chain and the private key in PEM format. */
  | { readonly kind: "secret"; readonly secretName: string };

const hostPattern = /^(?=.{1,253}$)(\*\.)?(?!-)[a-z0-9-]{1,63}(?<!-)(\.(?!-)[a-z0-9-]{1,63}(?<!-))*$/;

/** `toLowerCase` alone would turn some other characters, such as the Kelvin sign, into ASCII letters. */
const toAsciiLowerCase = (text: string): string => text.replace(/[A-Z]/g, (letter) => letter.toLowerCase());

export function hosts(example: string): ValueType<readonly string[]> {
  const list = listOf(
    `a list of host names such as ${example}`,
    (host) => hostPattern.test(host) && !isIpAddress(host),
  );
  return { ...list, parse: (text, fail) => list.parse(toAsciiLowerCase(text), fail) };
}

export const pathPrefix = matching(
  "a path prefix such as /api, made of letters, digits and . _ ~ @ + = -",
  /^(?=.{1,256}$)(\/[\w.~@+=-]+)*\/?$/,
  ([text]) => (/\/\.\.?(\/|$)/.test(text) ? undefined : text.replace(/(?<=.)\/$/, "")),
);

/** The value is the name of the secret or config. */
export function reference(kind: "secret" | "config"): ValueType<string> {
  return matching(`${kind}:NAME`, new RegExp(`^${kind}:([a-zA-Z0-9][\\w.-]{0,63})$`), ([, name]) => name);
}

const [secret, config] = [reference("secret"), reference("config")];

export const tlsSource: ValueType<RouteTls> = {
  ...secret,
  expected: "one of auto, internal, off, secret:NAME",
  choices: ["auto", "internal", "off"],
  parse: (text, fail) => {
    if (text === "auto" || text === "internal" || text === "off") return { kind: text };
    const secretName = secret.parse(text, fail);
    return secretName === undefined ? undefined : { kind: "secret", secretName };
  },
};

export const maintenance: ValueType<boolean | string> = {
  ...config,
  ...flag,
  expected: "true, false or config:NAME",
  parse: (text, fail) => flag.parse(text, fail) ?? config.parse(text, fail),
};

export function headers(direction: Direction): ValueType<readonly Header[]> {
  return {
    expected: 'a list of "Name: value" lines',
    yaml: "headers",
    parse: (text, fail) => {
      const parsed = parseHeaders(text);
      const problem = parsed && findHeadersProblem(parsed, direction);
      return problem === undefined ? parsed : fail(problem);
    },
  };
}

function parseHeaders(text: string): readonly Header[] | undefined {
  const lines = text.split("\n").filter((line) => line.trim() !== "");
  if (lines.length === 0 || !lines.every((line) => line.includes(":"))) return undefined;
  return lines.map((line) => {
    const colon = line.indexOf(":");
    return { name: line.slice(0, colon).trim(), value: line.slice(colon + 1).trim() };
  });
}

export const headerNames: ValueType<readonly string[]> = {
  expected: "a list of header names",
  yaml: "list",
  parse: (text, fail) => {
    const names = text.split(",", maxHeaders + 1).map((name) => name.trim());
    const problem = findIdentityHeadersProblem(names);
    return problem === undefined ? names : fail(problem);
  },
};

export const origins: ValueType<readonly string[]> = {
  expected: "* or a list of origins such as https://app.example.com",
  yaml: "list",
  parse: (text) => {
    // Browsers send an origin in lowercase, and without its default port.
    const normalize = (origin: string): string =>
      toAsciiLowerCase(origin.trim()).replace(/^(?:(https:.*):443|(http:.*):80)$/, "$1$2");
    return keepIf(text.split(",", maxOrigins + 1).map(normalize), areOrigins);
  },
};

export const rateLimit = matching(
  "a number of requests per 1s to 24h, such as 100/10s",
  /^(\d{1,9})\/(.+)$/,
  ([, count, period = ""]) => {
    const periodMs = parseDurationMs(/^[smh]$/.test(period) ? `1${period}` : period);
    return periodMs === undefined ? undefined : keepIf({ requests: Number(count), periodMs }, isRateLimit);
  },
);

export const bodySize: ValueType<number> = {
  expected: "a size such as 10m",
  parse: (text) => keepIf(parseSize(text), isBodySize),
};

export const authService = matching(
  "a service name and a path, such as sso/oauth2/auth",
  /^([a-zA-Z0-9][\w.-]{0,127})(\/.*)$/,
  ([, serviceName = "", path = ""]) => keepIf({ serviceName, path, headers: [] }, isForwardAuth),
);

function keepIf<Value>(value: Value | undefined, isValid: (value: Value) => boolean): Value | undefined {
  return value !== undefined && isValid(value) ? value : undefined;
}
