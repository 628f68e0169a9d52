import { testTwoServers } from "./two-servers.ts";

/* Tests a cluster of two Debian 12 virtual machines. */

testTwoServers("bookworm", /^6\.1\./);
