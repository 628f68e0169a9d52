import { createSocket } from "node:dgram";
import { once } from "node:events";
import { parseQuery } from "../../dns/message.ts";
import { queryUpstream } from "../dns/upstream.ts";

/*
 * Sends a DNS query inside a test's network namespace, so that the test can use well-known addresses without contacting
 * real hosts. The arguments are the two resolv.conf files, followed by the addresses of the mock nameservers to start.
 * Prints the address that responded.
 */

const [resolvConf = "", systemdResolvConf = "", ...serverAddresses] = process.argv.slice(2);
const message = Buffer.from("00010100000100000000000001610000010001", "hex");
const response = Buffer.from("00018180000100000000000001610000010001", "hex");
const sockets = serverAddresses.map((address) => {
  const socket = createSocket(address.includes(":") ? "udp6" : "udp4").bind(53, address);
  socket.on("message", (_, client) => {
    socket.send(Buffer.concat([response, Buffer.from(address)]), client.port, client.address);
  });
  return socket;
});
await Promise.all(sockets.map((socket) => once(socket, "listening")));
const query = parseQuery(message);
if (query === undefined) throw new Error("failed to parse the test query");
const options = { resolvConf, systemdResolvConf, isSkeinResolver: () => false };
const reply = await queryUpstream({ query, message, protocol: "udp" }, options, new AbortController().signal);
process.stdout.write(reply === undefined ? "none" : Buffer.from(reply).subarray(response.length).toString());
for (const socket of sockets) socket.close();
