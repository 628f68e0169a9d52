import { expect, test } from "vitest";
import { validateServiceSpec } from "../../../model/parse/service-check.ts";
import { acceptedCases, nodeDependentCases, rejectedCases } from "../test/field-bounds.ts";
import { parseCase } from "../test/parsed-case.ts";

test.each([...acceptedCases, ...nodeDependentCases])("accepts a service with $what", (field) => {
  expect(() => validateServiceSpec(parseCase(field))).not.toThrow();
});

test.each(rejectedCases)("rejects a service with $what", (field) => {
  expect(() => validateServiceSpec(parseCase(field))).toThrow(expect.objectContaining({ http: 400 }));
});
