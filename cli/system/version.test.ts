import { afterEach, beforeEach, expect, test } from "vitest";
import { version } from "../../base/version.ts";
import { skein } from "../test/session.ts";
import { type Stub, startStub } from "../test/stub.ts";

let stub: Stub;
beforeEach(async () => {
  stub = await startStub();
});
afterEach(() => stub.stop());

const engine = { Version: "28.0.1", ApiVersion: "1.50", MinAPIVersion: "1.24", Os: "linux", Arch: "amd64" };

test.each([
  { components: [{ Name: "Engine", Version: "28.0.1" }], name: "Engine", shown: "28.0.1", more: "" },
  {
    components: [
      { Name: "Engine", Version: "28.0.1" },
      { Name: "Skein", Version: "0.9.0" },
    ],
    name: "Skein",
    shown: "0.9.0",
    more: " Engine version:    28.0.1\n",
  },
])("prints the server's name and version when the server is $name", async ({ components, name, shown, more }) => {
  const response = stub.state.respond;
  stub.state.respond = (request) =>
    request.path === "/version" ? { status: 200, json: { ...engine, Components: components } } : response(request);
  const { stdout } = await skein(["version"], { host: stub.host });
  const client = `Client: Skein\n Version:           ${version}\n API version:       1.50\n`;
  const range = " API version:       1.50 (minimum version 1.24)\n OS/Arch:           linux/amd64\n";
  expect(stdout).toBe(`${client}\nServer: ${name}\n Version:           ${shown}\n${range}${more}`);
});
