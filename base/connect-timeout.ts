/**
 * How long to wait for one address of a host that has several. Node.js abandons each address but the last after 250 ms
 * by default. That is too short for a distant server, or for a retransmitted SYN.
 */
export const addressAttemptTimeoutMs = 2_000;
