import { readdirSync } from "node:fs";
import { cacheDirectory } from "../images/cache.ts";
import { unpackFromSuite } from "./debian-suite.ts";

/**
 * Returns the environment variables that make a process use Debian 11's nftables 0.9.8, the oldest supported version.
 * That version cannot use kernel features newer than Linux 5.10, such as the egress hook or `flags owner`. The first
 * call downloads the packages, but does not install them.
 */
export async function prepareOlderNftables(cache = cacheDirectory): Promise<Readonly<Record<string, string>>> {
  const directory = await unpackFromSuite("bullseye", ["nftables", "libnftables1", "libnftnl11"], { cache });
  const [architecture] = readdirSync(`${directory}/usr/lib`).filter((name) => name.includes("linux"));
  return {
    PATH: `${directory}/usr/sbin:${process.env["PATH"]}`,
    LD_LIBRARY_PATH: `${directory}/usr/lib/${architecture}`,
  };
}
