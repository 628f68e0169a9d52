import fc from "fast-check";
import { expect, test } from "vitest";
import { getErrorMessage } from "../../base/error.ts";
import { parseRoutes } from "../../model/http/route.ts";
import { startTask } from "./test/harness.ts";
import { echo, OptionSite, protocols, type SiteService } from "./test/option-site.ts";

const seed = Number(process.env["SEED"] ?? 1);
/** Text that is special in HAProxy's configuration, in its log formats or in Lua. */
const syntax = fc.constantFrom(
  ..."' \" \\ # % %% %[src] %ci %{+Q} $HOME \\x41 \\n { } [ ] ( ) , ; if unless -m .endif - é".split(" "),
  ...[`\${PATH}`, " ", "   ", "\t", "\r", "\0", "\n", "\nbackend other\n"],
);
const text = fc.array(fc.oneof(syntax, fc.string()), { minLength: 1, maxLength: 5 }).map((parts) => parts.join(""));
const headerName = fc.oneof(fc.stringMatching(/^X-[\w-]{1,8}$/), fc.constantFrom("if", "unless", "0"));
const validValues: Readonly<Record<string, string>> = {
  "response-headers": "X-A: 1",
  "request-headers": "X-A: 1",
  cors: "https://a.test",
  compress: "true",
  "rate-limit": "100/10s",
  "max-body": "1m",
  timeout: "30s",
  "error-page": "config:page",
  "forward-auth": "plain/?a=b",
  "forward-auth-headers": "X-A,X-B",
};

/** Returns false if the keys are rejected with an error that names the label. */
function isAccepted(keys: Readonly<Record<string, string>>): boolean {
  const labels = Object.entries({ host: "a.test", port: "80", ...keys }).map(([key, value]) => [
    `skein.http.${key}`,
    value,
  ]);
  try {
    return parseRoutes(Object.fromEntries(labels)).length === 1;
  } catch (error) {
    expect(getErrorMessage(error)).toMatch(new RegExp(`^label skein\\.http\\.(${Object.keys(keys).join("|")}): `));
    return false;
  }
}

test.each(protocols)(
  `rejects an option value or delivers it unchanged over %s, with seed ${seed}`,
  async (protocol) => {
    const site = new OptionSite(protocol);
    const tasks = [await startTask("web", echo)];
    const headers = fc
      .sample(fc.tuple(headerName, text), { seed, numRuns: 150 })
      .map(([name, value]) => ({ name: name.toLowerCase(), value, line: `${name}: ${value}` }))
      .map((header) => ({ ...header, keys: { "request-headers": header.line, "response-headers": header.line } }))
      .filter(({ keys }) => isAccepted(keys));
    const mutations = fc
      .sample(fc.tuple(fc.constantFrom(...Object.keys(validValues)), fc.nat(16), text), { seed, numRuns: 600 })
      .map(([key, at, insert]) => ({
        ...(key === "forward-auth-headers" && { "forward-auth": "plain/" }),
        [key]: validValues[key].slice(0, at) + insert + validValues[key].slice(at),
      }))
      .filter(isAccepted);
    expect(Math.min(headers.length, mutations.length)).toBeGreaterThan(30);
    const services: Record<string, SiteService> = { plain: { tasks } };
    const getPlain = async (): Promise<unknown> => {
      const response = await site.send("plain/");
      return { text: response.text, names: Object.keys(response.headers) };
    };
    await site.deploy(services);
    const plain = await getPlain();
    for (const [index, keys] of [...headers.map((header) => header.keys), ...mutations].entries())
      services[`s${index}`] = { keys, tasks };
    const rejections = await site.deploy(services);
    expect(rejections.filter(({ reason }) => !reason.includes("does not exist"))).toEqual([]);
    for (const [index, { name, value, line }] of headers.entries()) {
      const response = await site.send(`s${index}/`);
      // A line break starts the next header, and HTTP ignores the white space around a value.
      const expected = value.split("\n")[0]?.trim() || undefined;
      expect([response.headers[name], JSON.parse(response.text).headers[name]], line).toEqual([expected, expected]);
    }
    expect(await getPlain()).toEqual(plain);
  },
);
