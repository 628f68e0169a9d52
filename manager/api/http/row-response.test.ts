import { expect, test, vi } from "vitest";
import { createRowResponder } from "./row-response.ts";

test("serializes a row again only when the row or the options have changed", () => {
  const convert = vi.fn((row: object, options: object) => ({ ...row, ...options }));
  const respond = createRowResponder(convert);
  const [first, updated] = [{ version: 1 }, { version: 2 }];
  const responses = [
    respond(first, {}),
    respond(first, {}),
    respond(first, { all: true }),
    respond(updated, { all: true }),
  ];
  expect(responses.map(({ body }) => JSON.parse(String(body)))).toEqual([
    { version: 1 },
    { version: 1 },
    { version: 1, all: true },
    { version: 2, all: true },
  ]);
  expect(convert).toHaveBeenCalledTimes(3);
});
