import { testDefaultEncryption } from "./two-servers.ts";

/* Captures the traffic between two Debian 12 virtual machines, which use the kernel's WireGuard. */

testDefaultEncryption("bookworm");
