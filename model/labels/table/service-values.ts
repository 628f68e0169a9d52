import { isIpv4Block, isIpv6Block } from "../../../base/ip/address.ts";
import { parseJsonList, parseShellWords } from "../../../base/text/shell-words.ts";
import { limits } from "../../shared/limit.ts";
import { listOf, matching, type ValueType } from "./value-types.ts";

/* The value types that only service labels use. */

interface CountOrPercentage {
  readonly value: number;
  /** Whether `value` is a percentage of the replicas. */
  readonly isPercentage: boolean;
}

export function countOrPercentage(min: number, expected: string): ValueType<CountOrPercentage> {
  return matching(expected, /^(\d{1,9})(%?)$/, ([, digits, percent]) => {
    const [value, isPercentage] = [Number(digits), percent === "%"];
    return value < min || (isPercentage && value > 100) ? undefined : { value, isPercentage };
  });
}

/** A percentage, as a fraction. */
export function percentage(example: string, pattern: RegExp): ValueType<number> {
  return matching(`a percentage such as ${example}`, pattern, ([text]) => Number.parseFloat(text) / 100);
}

export const replicaRange = matching(
  `a valid replica range; use values from 1 to ${limits.serviceTasksMax}, such as 2..10`,
  /^([1-9]\d*)\.\.([1-9]\d*)$/,
  ([, first, last]) => {
    const [min, max] = [Number(first), Number(last)];
    return min <= max && max <= limits.serviceTasksMax ? { min, max } : undefined;
  },
);

/** Such items are safe to use in nftables rules and in a proxy's configuration. */
export function addressList(example: string): ValueType<readonly string[]> {
  return listOf(
    `a list of addresses or subnets such as ${example}`,
    (item) => item.length <= limits.addressLengthMax && (isIpv4Block(item) || isIpv6Block(item)),
  );
}

export const affinityTerms: ValueType<readonly { readonly name: string; readonly isTogether: boolean }[]> = {
  expected: "a list of terms such as service==db,service!=web",
  yaml: "list",
  parse: (text, fail) =>
    text.split(",").map((part) => {
      const term = part.replaceAll(/\s/g, "");
      const [, operator, name] = /^service(==|!=)([A-Za-z0-9][\w.-]*)$/.exec(term) ?? [];
      if (name === undefined) return fail(`'${term}' must have the form service==NAME or service!=NAME`);
      return { name, isTogether: operator === "==" };
    }),
};

const isPort = (text: string | undefined): boolean => Number(text) >= 1 && Number(text) <= 65_535;
const probeTarget = "the check always connects to the task itself";

/** The path becomes part of the request line, so it must not contain spaces or control characters. */
export const httpProbe = matching(
  `a port and a URL-encoded path, such as ":8080/ready"; ${probeTarget}`,
  /^:?(\d{1,5})(\/[!-~]*)?$/,
  ([, port, path = "/"]) => (isPort(port) ? ({ kind: "http", port: Number(port), path } as const) : undefined),
);

export const tcpProbe = matching(`a port, such as 5432; ${probeTarget}`, /^:?(\d{1,5})$/, ([, port]) =>
  isPort(port) ? ({ kind: "tcp", port: Number(port) } as const) : undefined,
);

export const commandProbe: ValueType<{ readonly kind: "command"; readonly args: readonly string[] }> = {
  expected: 'a shell command, or a JSON list such as ["pg_isready","-q"]',
  yaml: "arguments",
  isCommand: true,
  parse: (text, fail) => {
    // As in a health check, a string is a shell command, and a list needs no shell. `[ "$A" = b ]` is a string.
    const args = parseJsonList(text) ?? (/^\s*\["/.test(text) ? undefined : ["/bin/sh", "-c", text]);
    if (text.trim() === "" || !args?.[0] || args.some((arg) => arg.includes("\0"))) return undefined;
    if (args[0] === "CMD" || args[0] === "CMD-SHELL")
      fail(`remove "${args[0]}"; write a shell command as a string, or a list of arguments`);
    return { kind: "command", args };
  },
};

export const shellCommand: ValueType<string> = {
  expected: "a shell command",
  isCommand: true,
  parse: (text) => (text.trim() === "" || text.includes("\0") ? undefined : text),
};

/** Accepts both forms of a command in a compose file: a string, which is split using shell rules, or a JSON array. */
export const commandLine: ValueType<readonly string[]> = {
  expected: 'a valid command; check its quotes, or use a JSON list such as ["migrate","up"]',
  yaml: "arguments",
  isCommand: true,
  parse: (text) => {
    const args = /^\s*\[\s*["\]]/.test(text) ? parseJsonList(text) : parseShellWords(text);
    return args?.some((arg) => arg.includes("\0")) === false ? args : undefined;
  },
};

const names = listOf("a list of service names such as db,cache", (name) => /^[a-z\d][\w.-]*$/i.test(name));
export const serviceNames: ValueType<readonly string[]> = {
  ...names,
  parse: (text, fail) => (text.trim() === "" ? [] : names.parse(text, fail)),
};

/** Such a name is safe both as a directory in a repository path and as an unquoted shell argument. */
export const repositoryNamePattern = /^[a-zA-Z0-9][\w.-]{0,62}$/;
