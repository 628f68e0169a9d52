import type { IngressUpdateRequest } from "../../model/http/ingress.ts";
import { command } from "../command.ts";
import { stringFlag, stringListFlag } from "../flag.ts";
import { pemFileFlag, readPem } from "../swarm/pem-file.ts";

export const update = command({
  usage: "ingress update [OPTIONS]",
  summary: "Update the ingress settings",
  about:
    "Update the cluster-wide settings of the HTTPS ingress. Settings that you do not specify are unchanged, and an " +
    "empty value resets a setting. Changing the ACME directory replaces all automatic certificates. Skein accepts " +
    "the CA's terms of service on your behalf. Wildcard certificates require a DNS provider.",
  examples: [
    ["skein ingress update --acme-directory staging", "Use the staging environment of Let's Encrypt"],
    [
      "skein ingress update --dns-provider cloudflare --dns-secret cloudflare-token",
      "Enable wildcard certificates, with an API token from a secret",
    ],
  ],
  next: "skein ingress inspect",
  flags: {
    "acme-directory": stringFlag('URL of the ACME directory, or "staging" (default: Let\'s Encrypt)'),
    "acme-email": stringFlag("Contact address of the ACME account"),
    "acme-ca": {
      ...pemFileFlag("CA certificates to trust when connecting to the ACME directory"),
      read: (path: string): string | undefined => (path === "" ? "" : readPem(path)),
    },
    "acme-eab-key-id": stringFlag("Key ID for external account binding"),
    "acme-eab-secret": stringFlag("Secret that contains the HMAC key for external account binding"),
    "acme-challenge": stringFlag(
      'ACME challenge type for non-wildcard hosts ("http-01", "dns-01") (default "http-01")',
    ),
    "dns-provider": stringFlag('Provider for dns-01 challenges and for --dns-name-add ("rfc2136", "cloudflare")'),
    "dns-secret": stringFlag("Secret that contains the TSIG key (base64) or the Cloudflare API token"),
    "dns-server": stringFlag("Primary nameserver for rfc2136 (HOST[:PORT])"),
    "dns-tsig-key": stringFlag("Name of the TSIG key for rfc2136"),
    "dns-tsig-algorithm": stringFlag(
      'TSIG algorithm ("hmac-sha256", "hmac-sha384", "hmac-sha512") (default "hmac-sha256")',
    ),
    "dns-resolver": stringFlag(
      "DNS resolver used to check the records of route hosts (IP[:PORT]) (default: the leader's resolver)",
    ),
    "dns-name-add": stringListFlag("Keep the A and AAAA records of a name pointed at the healthy ingress nodes"),
    "dns-name-rm": stringListFlag("Stop updating the records of a name, without deleting them"),
    "proxy-protocol": stringFlag('Require the PROXY protocol from trusted proxies ("on", "off") (default "off")'),
    "trusted-proxy-add": stringListFlag("Accept X-Forwarded-* headers from an address or subnet"),
    "trusted-proxy-rm": stringListFlag("Remove a trusted proxy"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    const body: Required<IngressUpdateRequest> = {
      AcmeDirectory: values["acme-directory"],
      AcmeEmail: values["acme-email"],
      AcmeCa: values["acme-ca"],
      AcmeEabKeyId: values["acme-eab-key-id"],
      AcmeEabSecret: values["acme-eab-secret"],
      AcmeChallenge: values["acme-challenge"],
      DnsProvider: values["dns-provider"],
      DnsSecret: values["dns-secret"],
      DnsServer: values["dns-server"],
      DnsTsigKey: values["dns-tsig-key"],
      DnsTsigAlgorithm: values["dns-tsig-algorithm"],
      DnsResolver: values["dns-resolver"],
      ProxyProtocol: values["proxy-protocol"],
      TrustedProxiesAdd: values["trusted-proxy-add"],
      TrustedProxiesRemove: values["trusted-proxy-rm"],
      DnsNamesAdd: values["dns-name-add"],
      DnsNamesRemove: values["dns-name-rm"],
    };
    const { Warnings } = await api.post("/skein/v1/ingress", { body });
    for (const warning of Warnings) terminal.warn(`${warning}\n`);
    terminal.print("Ingress updated.\n");
    return 0;
  },
});
