import { once } from "node:events";
import { createServer, request } from "node:http";

/*
 * Forwards port 80 of the client host to a node. Pebble's validation requests are delayed until data arrives on
 * standard input. The test can therefore control when a certificate order finishes. Usage: node validation-gate.ts
 * NODE_ADDRESS
 */

const released = once(process.stdin, "data");
createServer(({ url: path, headers }, response) => {
  const isValidation = headers["user-agent"]?.includes("Pebble") === true;
  if (isValidation) console.log("holding");
  void (isValidation ? released : Promise.resolve()).then(() =>
    request({ host: process.argv[2], path, headers, agent: false }, (upstream) =>
      upstream.pipe(response.writeHead(upstream.statusCode ?? 502)),
    )
      .on("error", () => response.destroy())
      .end(),
  );
}).listen(80, () => console.log("listening"));
process.stdin.on("end", () => process.exit(0));
