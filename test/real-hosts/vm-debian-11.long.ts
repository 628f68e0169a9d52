import { testTwoServers } from "./two-servers.ts";

testTwoServers("bullseye", /^5\.10\./);
