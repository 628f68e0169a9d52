import { once } from "node:events";
import { createServer, request } from "node:http";

/*
 * Forwards port 80 of the client host to a node, but holds Pebble's validation requests until standard input receives
 * data. An order therefore cannot finish before the test allows it. Usage: node validation-gate.ts NODE_ADDRESS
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
