import { testTwoServers } from "./two-servers.ts";

/* Tests a cluster of two Debian 11 virtual machines. */

testTwoServers("bullseye", /^5\.10\./);
