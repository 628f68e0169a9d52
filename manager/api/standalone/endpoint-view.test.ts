import { expect, test } from "vitest";
import { requestOption } from "../../../model/task/standalone.ts";
import { withRequestedEndpoints } from "./endpoint-view.ts";

function inspect(request: object | undefined, Running: boolean, DNSNames?: readonly string[]): unknown {
  const endpoint = {
    ...(DNSNames && { DNSNames }),
    Aliases: ["c0ffee"],
    IPAMConfig: { IPv4Address: "10.0.1.7" },
    DriverOpts: request && { [requestOption]: JSON.stringify(request) },
  };
  const shown = withRequestedEndpoints({ State: { Running }, NetworkSettings: { Networks: { shop: endpoint } } });
  const { DriverOpts: _, ...fields } = JSON.parse(JSON.stringify(shown)).NetworkSettings.Networks.shop;
  return fields;
}

test("shows the requested aliases before the engine's aliases", () => {
  expect(inspect({ Aliases: ["db", "c0ffee"] }, true)).toEqual({
    Aliases: ["db", "c0ffee"],
    IPAMConfig: { IPv4Address: "10.0.1.7" },
  });
});

test("lists the requested aliases after the container's name in DNSNames", () => {
  expect(inspect({ Aliases: ["db"] }, true, ["box", "c0ffee"])).toMatchObject({ DNSNames: ["box", "db", "c0ffee"] });
});

test("shows a stopped container's address only if the user requested that address", () => {
  expect(inspect({ Aliases: [] }, false)).toEqual({ Aliases: ["c0ffee"], IPAMConfig: {} });
  expect(inspect({ Aliases: [], Address: "10.0.1.7" }, false)).toEqual(inspect(undefined, false));
});
