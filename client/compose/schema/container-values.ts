import { cut } from "../../text/strings.ts";
import { fail } from "../source-location.ts";
import { integer, listOf, mapOf, type Parser, record, stringOrList, text } from "./parsers.ts";

/* Parsers for keys that occur both in a service and in its build section. */

export const extraHosts: Parser<readonly string[]> = (value, location) => {
  const entries = Array.isArray(value)
    ? listOf(text)(value, location).map((line) => cut(line, line.includes("=") ? "=" : ":"))
    : Object.entries(mapOf(stringOrList, /./)(value, location))
        .flatMap(([key, addresses]) => addresses.map((address) => ({ key, value: address })))
        .toSorted((left, right) => (left.key < right.key ? -1 : 1));
  return entries.flatMap(({ key, value: addresses = "" }) =>
    addresses.split(",").map((address) => {
      if (key.trim() === "" || address.trim() === "") fail(location, `"${key}" has no address: expected name:address`);
      return `${key}:${address.trim().replace(/^\[(.+)\]$/, "$1")}`;
    }),
  );
};

export const ulimit: Parser<{ readonly soft: number; readonly hard: number }> = (value, location) => {
  if (typeof value !== "object") return { soft: integer(value, location), hard: integer(value, location) };
  const { soft, hard } = record({ soft: integer, hard: integer })(value, location);
  return soft === undefined || hard === undefined ? fail(location, "both soft and hard are required") : { soft, hard };
};
