import { isIpAddress, isIpv4Block, isIpv6Block } from "../../base/ip/address.ts";
import {
  capitalize,
  challengeTypes,
  defaultAcmeDirectory,
  describeSetting,
  dnsProviderNames,
  type IngressUpdate,
  type ScalarSetting,
  stagingAcmeDirectory,
  tsigAlgorithms,
} from "../http/ingress.ts";
import { parseServerAddress } from "../http/server-address.ts";
import { invalid } from "../shared/error.ts";
import { boundedString, list } from "./schema.ts";

interface Rule {
  readonly expected: string;
  readonly accepts: (value: string) => boolean;
}

const createPatternRule = (pattern: RegExp, expected: string): Rule => ({
  expected,
  accepts: (value) => pattern.test(value),
});
const oneOf = (choices: readonly string[]): Rule => ({
  expected: `one of ${choices.join(", ")}`,
  accepts: (value) => choices.includes(value),
});
const secretName = createPatternRule(/^[a-zA-Z0-9][\w.-]{0,63}$/, "the name of a secret");

const rules: Readonly<Record<ScalarSetting, Rule>> = {
  acmeDirectory: { expected: 'an HTTPS URL without credentials, or "staging"', accepts: isDirectoryUrl },
  acmeEmail: createPatternRule(/^[\w.+'-]{1,64}@[a-zA-Z0-9-]{1,63}(\.[a-zA-Z0-9-]{1,63}){1,8}$/, "an email address"),
  acmeCa: createPatternRule(
    /^(-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----\s*)+$/,
    "one or more certificates in PEM format, without a private key or other text",
  ),
  acmeEabKeyId: createPatternRule(/^[!-~]{1,256}$/, "the key ID from the CA"),
  acmeEabSecret: secretName,
  acmeChallenge: oneOf(challengeTypes),
  dnsProvider: oneOf(dnsProviderNames),
  dnsSecret: secretName,
  dnsServer: {
    expected: "HOST or HOST:PORT, such as ns1.example.com:53",
    accepts: (value) => parseServerAddress(value) !== undefined,
  },
  dnsTsigKey: createPatternRule(/^(?=.{1,253}$)[\w-]{1,63}(\.[\w-]{1,63})*\.?$/, "the name of a TSIG key"),
  dnsTsigAlgorithm: oneOf(tsigAlgorithms),
  dnsResolver: {
    expected: "IP or IP:PORT, such as 192.0.2.53:53",
    accepts: (value) => isIpAddress(parseServerAddress(value)?.host ?? ""),
  },
  proxyProtocol: oneOf(["on", "off"]),
};

// The cast is safe because `rules` has exactly these keys.
const settingNames = Object.keys(rules) as readonly ScalarSetting[];
const directoryAliases: ReadonlyMap<string, string> = new Map([
  ["staging", stagingAcmeDirectory],
  [defaultAcmeDirectory, ""],
]);
const valueField = boundedString(64 * 1024);
const proxiesField = list(boundedString(64), 1000);
const namesField = list(boundedString(254), 1000);

const listFields = [
  { field: "TrustedProxiesAdd", property: "addedProxies", parse: parseProxies },
  { field: "TrustedProxiesRemove", property: "removedProxies", parse: parseProxies },
  { field: "DnsNamesAdd", property: "addedNames", parse: parseNames },
  { field: "DnsNamesRemove", property: "removedNames", parse: parseNames },
] as const;

/** Parses the body of POST /skein/v1/ingress. Keys are case-insensitive, and unknown keys are rejected. */
export function parseIngressUpdate(body: unknown): IngressUpdate {
  if (typeof body !== "object" || body === null || Array.isArray(body)) throw invalid("the body must be a JSON object");
  const values: Partial<Record<ScalarSetting, string>> = {};
  const lists: Partial<Record<(typeof listFields)[number]["property"], readonly string[]>> = {};
  for (const [key, value] of Object.entries(body).filter(([, given]) => given !== null)) {
    const lowercase = key.toLowerCase();
    const name = settingNames.find((candidate) => candidate.toLowerCase() === lowercase);
    const listField = listFields.find(({ field }) => field.toLowerCase() === lowercase);
    if (name !== undefined) values[name] = parseValue(name, valueField.read(value, key) ?? "");
    else if (listField !== undefined) lists[listField.property] = listField.parse(key, value);
    else {
      const knownFields = [...settingNames.map(capitalize), ...listFields.map(({ field }) => field)];
      throw invalid(`unknown ingress setting ${JSON.stringify(key.slice(0, 64))}: use ${knownFields.join(", ")}`);
    }
  }
  return { values, addedProxies: [], removedProxies: [], ...lists };
}

function parseValue(name: ScalarSetting, given: string): string {
  const value = (name === "acmeDirectory" ? directoryAliases.get(given) : undefined) ?? given.trim();
  if (value === "" || rules[name].accepts(value)) return value;
  // The error message omits the value, because it may be a credential that was passed by mistake.
  throw invalid(`${describeSetting(name)} must be ${rules[name].expected}`);
}

function parseProxies(key: string, value: unknown): readonly string[] {
  const blocks = proxiesField.read(value, key) ?? [];
  const invalidBlock = blocks.find((block) => !isIpv4Block(block) && !isIpv6Block(block));
  if (invalidBlock === undefined) return blocks;
  throw invalid(`${key}: ${JSON.stringify(invalidBlock)} is not an address or a subnet such as 203.0.113.0/24`);
}

function parseNames(key: string, value: unknown): readonly string[] {
  return (namesField.read(value, key) ?? []).map((given) => {
    const name = given.toLowerCase().replace(/\.$/, "");
    if (/^(?=.{1,253}$)((?!-)[a-z0-9-]{1,63}(?<!-)\.)+[a-z][a-z0-9-]{0,62}$/.test(name)) return name;
    const hint = name.startsWith("*.") ? ": point the wildcard at such a name with a CNAME record" : "";
    throw invalid(`${key}: ${JSON.stringify(given)} is not a DNS name such as edge.example.com${hint}`);
  });
}

function isDirectoryUrl(value: string): boolean {
  const url = /^[!-~]{1,2048}$/.test(value) ? URL.parse(value) : null;
  return url?.protocol === "https:" && url.username === "" && url.password === "";
}
