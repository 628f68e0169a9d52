import { createSocket } from "node:dgram";
import { once } from "node:events";
import { questionOf } from "../../dns-message.ts";
import { askUpstream } from "../upstream.ts";

/*
 * Sends a DNS query inside a test's network namespace, so that well-known addresses can be used without contacting real
 * hosts. Arguments: the two resolv.conf files, then the addresses on which to run mock nameservers. Prints the address
 * that responded.
 */

const [resolvConf = "", systemdResolvConf = "", ...answering] = process.argv.slice(2);
const message = Buffer.from("00010100000100000000000001610000010001", "hex");
const answer = Buffer.from("00018180000100000000000001610000010001", "hex");
const sockets = answering.map((address) => {
  const socket = createSocket(address.includes(":") ? "udp6" : "udp4").bind(53, address);
  socket.on("message", (_, client) => {
    socket.send(Buffer.concat([answer, Buffer.from(address)]), client.port, client.address);
  });
  return socket;
});
await Promise.all(sockets.map((socket) => once(socket, "listening")));
const query = questionOf(message);
if (query === undefined) throw new Error("failed to parse the test query");
const options = { resolvConf, systemdResolvConf, isSkeinResolver: () => false };
const reply = await askUpstream({ query, message, protocol: "udp" }, options, new AbortController().signal);
process.stdout.write(reply === undefined ? "nobody" : Buffer.from(reply).subarray(answer.length).toString());
for (const socket of sockets) socket.close();
