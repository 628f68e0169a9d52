import { testTwoServers } from "./two-servers.ts";

testTwoServers("bookworm", /^6\.1\./);
