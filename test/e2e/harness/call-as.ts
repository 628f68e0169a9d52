import { readFileSync } from "node:fs";
import { getErrorMessage } from "../../../base/error.ts";
import { callOnce } from "../../../manager/io/rpc/calls.ts";
import { Trust } from "../../../manager/io/rpc/trust.ts";
import { getRedirect } from "../../../proto/grpc-error.ts";
import { managers } from "../../../proto/rpc.ts";

/*
 * Calls a manager, and prints the result. The call authenticates with the certificate in a node's identity.json, and
 * can be made from any host. Usage: call-as.ts IDENTITY ADDRESS
 */

const [, , file = "", address = ""] = process.argv;
const { certificate, key, root } = JSON.parse(readFileSync(file, "utf8")) as ConstructorParameters<typeof Trust>[0];
const settings = {
  address,
  credentials: new Trust({ certificate, key, root }).channel(),
  signal: AbortSignal.timeout(10_000),
};
console.log(
  // Request a read index, which only managers may do. A redirect from a follower also proves that the caller was
  // authorized.
  await callOnce(managers.readPoint, {}, settings).then(
    () => "admitted",
    (error: unknown) => (getRedirect(error) === undefined ? getErrorMessage(error) : "admitted"),
  ),
);
