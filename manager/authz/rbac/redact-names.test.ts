import { expect, test } from "vitest";
import { FakeManager, sample } from "../../api/test/fake-manager.ts";
import { createNameRedactor } from "./redact-names.ts";

const manager = new FakeManager();
for (const name of ["shop", "admin", "skein"]) manager.put("service", sample.service(`${name}id`, sample.spec(name)));
const redact = createNameRedactor({ role: "deploy", stacks: ["shop"] }, manager.view());

test.each([
  "label skein.http.host: host shop.example.com is in use outside stack shop; use another host",
  "host *.admin-eu.example.com with path /admin/users is already in use by service shop_web",
  "secret shop_site contains a certificate that is not valid for shop.example.com",
])("keeps the caller's own values when hidden services have the same names: %s", (message) => {
  expect(redact(message)).toBe(message);
});

test("redacts the same names where they refer to services", () => {
  expect(redact("host port 80 is used by service admin, task shop.1.x7, in stack admin")).toBe(
    "host port 80 is used by service (of another stack), task (of another stack).1.x7, in stack (of another stack)",
  );
});
