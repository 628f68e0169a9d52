import { linkNames } from "../links/names.ts";
import { defineTable } from "./builders.ts";
import { joinScripts, type Script, script } from "./script.ts";

/*
 * Conntrack sends a retransmitted SYN to the same backend as the first SYN, even if that backend is dead. These rules
 * make the entry of an unanswered SYN expire, so that the retransmission is balanced again. No request is repeated,
 * because the client has not sent any data yet.
 *
 * The rules have their own table, because conntrack timeout policies are an optional kernel feature, and because
 * deleting a policy makes the kernel scan all connections.
 */

export const retryTable = script`inet skein-retry`;

const objects = [
  // The kernel applies these policies to IPv6 too.
  script`ct timeout short { protocol tcp; l3proto ip; policy = { syn_sent: 1 }; }`,
  script`ct timeout long { protocol tcp; l3proto ip; policy = { syn_sent: 4 }; }`,
  // All SYNs of a connection have the same sequence number.
  script`set attempts { typeof tcp sequence; size 6000; flags dynamic, timeout; timeout 10s; gc-interval 5s; }`,
];

/** Builds the nft script that creates or updates the table, for published ports or for virtual IPs. */
export function buildRetryRules(place: "host" | "container"): Script {
  const path = place === "host" ? script`oifname "${linkNames.mesh}"` : script`oifname != "lo"`;
  const lines = [
    ...defineTable(retryTable, objects),
    // After three attempts, the backend gets more time, so that it stays reachable over a slow link. If the set is full,
    // the short timeout applies.
    ...replaceChain(script`attempt`, script``, [
      script`update @attempts { tcp sequence limit rate over 1/minute burst 3 packets } ct timeout set "long" accept`,
      script`ct timeout set "short"`,
    ]),
    ...replaceChain(script`requests`, script`type filter hook postrouting priority 0;`, [
      script`tcp flags and (syn | ack) == syn ct status dnat ${path} goto attempt`,
    ]),
  ];
  // A container would respond to the SYN-ACK of an expired attempt with a reset, which could abort a later attempt on the
  // same backend. The host already drops invalid packets from the mesh.
  const lateReplies = replaceChain(script`late_replies`, script`type filter hook input priority 0;`, [
    script`tcp flags and (syn | ack) == syn | ack ct state invalid drop`,
  ]);
  return joinScripts(place === "host" ? lines : [...lines, ...lateReplies], "\n");
}

/** Each chain is flushed separately, because nftables 0.9.8 crashes if a script flushes a table and defines a set. */
function replaceChain(name: Script, hook: Script, rules: readonly Script[]): readonly Script[] {
  return [
    script`add chain ${retryTable} ${name} { ${hook} }`,
    script`flush chain ${retryTable} ${name}`,
    ...rules.map((rule) => script`add rule ${retryTable} ${name} ${rule}`),
  ];
}
