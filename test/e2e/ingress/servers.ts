import { writeFileSync } from "node:fs";
import { run } from "../../../deploy/tools/command.ts";

/* The servers of the HTTPS tests, for any kind of lab. */

/**
 * A web server that delays each response by the number of seconds in the query string. On SIGTERM, the server aborts
 * all requests in progress.
 */
export const serverScript = `mkdir -p /www/cgi-bin && cd /www
printf '%s\\n' '#!/bin/sh' 'sleep $QUERY_STRING' 'printf "Content-Type: text/plain\\r\\n\\r\\n%s %s %s\\n" $VERSION $NODE $HTTP_X_FORWARDED_FOR' >cgi-bin/wait
chmod +x cgi-bin/wait
trap exit TERM
httpd -f -p 3000 & wait`;

export interface PebbleSetup {
  /** The path of a shell script that runs the servers until its standard input closes. */
  readonly script: string;
  /** Prints the root CA certificate to which Pebble's certificates chain. */
  readonly fetchRootCommand: readonly string[];
  /** The flags for `skein ingress update`. */
  readonly ingressFlags: readonly string[];
}

/** Writes the files for Pebble on `address`, and for a DNS server that resolves every name to `target`. */
export async function preparePebble(
  directory: string,
  address: string,
  target: string,
  validitySeconds: number,
): Promise<PebbleSetup> {
  const [certificate, privateKey, config, script] = ["crt", "key", "json", "sh"].map(
    (extension) => `${directory}/pebble.${extension}`,
  ) as [string, string, string, string];
  const request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble".split(" ");
  await run([...request, "-addext", `subjectAltName=IP:${address}`, "-out", certificate, "-keyout", privateKey]);
  const listen = { listenAddress: ":14000", managementListenAddress: ":15000", httpPort: 80, tlsPort: 443 };
  const pebble = { ...listen, certificate, privateKey, certificateValidityPeriod: validitySeconds };
  writeFileSync(config, JSON.stringify({ pebble }));
  writeFileSync(
    script,
    `pebble-challtestsrv -http01 '' -https01 '' -tlsalpn01 '' -defaultIPv6 '' -defaultIPv4 ${target} >/dev/null & dns=$!
     PEBBLE_VA_NOSLEEP=1 pebble -config ${config} -dnsserver 127.0.0.1:8053 & ca=$!
     read -r _; kill $dns $ca; wait`,
  );
  const acmeFlags = ["--acme-directory", `https://${address}:14000/dir`, "--acme-ca", certificate];
  return {
    script,
    fetchRootCommand: ["curl", "--silent", "--fail", "--cacert", certificate, `https://${address}:15000/roots/0`],
    ingressFlags: [...acmeFlags, "--dns-resolver", `${address}:8053`],
  };
}
