import { createSocket } from "node:dgram";
import { decode, encode, RECURSION_AVAILABLE } from "dns-packet";
import { router } from "../../../deploy/lab/plan.ts";

/*
 * The upstream nameserver of the lab's hosts. It responds to every query with NXDOMAIN, so that lookups of unknown
 * names fail immediately instead of timing out. It runs in the lab's underlay namespace until its standard input
 * closes.
 */

const nxdomain = 3;
const socket = createSocket("udp4");
socket.on("message", (message, { address, port }) => {
  const { id, questions } = decode(message);
  socket.send(encode({ type: "response", id, questions, flags: RECURSION_AVAILABLE | nxdomain }), port, address);
});
socket.bind(53, router.address, () => console.log("listening"));
process.stdin.on("end", () => socket.close()).resume();
