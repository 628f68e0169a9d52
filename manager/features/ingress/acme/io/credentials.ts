import { assertPresent } from "../../../../../base/assert.ts";
import type { View } from "../../../../../model/cluster/view.ts";
import type { Ingress } from "../../../../../model/http/ingress.ts";
import { parseServerAddress } from "../../../../../model/http/server-address.ts";
import { CloudflareProvider } from "./cloudflare.ts";
import type { DnsProvider } from "./dns-provider.ts";
import type { AcmeTuning, CertificatePort } from "./port.ts";
import { Rfc2136Provider } from "./rfc2136.ts";

interface ProviderContext extends Pick<CertificatePort, "view"> {
  readonly clock: Pick<CertificatePort["clock"], "now">;
  readonly ingress: Ingress;
  readonly tuning: Pick<AcmeTuning, "cloudflareApiUrl">;
}

export function createDnsProvider({ ingress, view, clock, tuning }: ProviderContext): DnsProvider {
  const { dnsProvider, dnsSecret = "", dnsServer = "", dnsTsigKey = "", dnsTsigAlgorithm } = ingress.settings;
  if (dnsProvider === "cloudflare")
    return new CloudflareProvider(tuning.cloudflareApiUrl, readSecret(view(), dnsSecret), clock);
  if (dnsProvider !== "rfc2136") throw new Error("no supported DNS provider is configured");
  const server = assertPresent(parseServerAddress(dnsServer), "the nameserver's address");
  const secret = readBase64Secret(view(), dnsSecret);
  return new Rfc2136Provider(server, { name: dnsTsigKey, algorithm: dnsTsigAlgorithm ?? "hmac-sha256", secret }, clock);
}

function readSecret(view: View, name: string): string {
  const secret = [...view.secrets()].find(({ spec }) => spec.Name.toLowerCase() === name.toLowerCase());
  if (secret === undefined) throw new Error(`the secret ${name} from the ingress settings does not exist: create it`);
  return Buffer.from(secret.spec.Data ?? "", "base64")
    .toString()
    .trim();
}

export function readBase64Secret(view: View, name: string): Buffer {
  const text = readSecret(view, name);
  if (!/^[\w+/-]+=*$/.test(text)) throw new Error(`the secret ${name} must contain only the key, in base64`);
  return Buffer.from(text, "base64");
}
