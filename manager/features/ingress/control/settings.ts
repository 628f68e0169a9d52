import type { CommandResult } from "../../../../model/cluster/command.ts";
import { newMeta } from "../../../../model/cluster/meta.ts";
import {
  describeSetting,
  getFlagName,
  getIngressSecretNames,
  type IngressSettings,
  type IngressUpdate,
  ingressId,
  type ScalarSetting,
} from "../../../../model/http/ingress.ts";
import { invalid, SkeinError } from "../../../../model/shared/error.ts";
import type { Context } from "../../../control/context.ts";
import type { Draft } from "../../../store/draft.ts";
import { nameKey } from "../../../store/index.ts";
import { applyNameChanges, checkNameChanges, dropUnlistedNames } from "./dns-names.ts";

const maxTrustedProxies = 1000;
const rfc2136Settings = ["dnsServer", "dnsTsigKey", "dnsTsigAlgorithm"] as const;

export function updateIngress(draft: Draft, update: IngressUpdate, { now }: Context): CommandResult {
  const row = draft.ingress() ?? { id: ingressId, meta: newMeta(now), settings: {} };
  const settings = applyUpdate(row.settings, update);
  validateCombination(settings);
  const nameWarnings = checkNameChanges(draft, update);
  for (const name of getIngressSecretNames(update.values)) {
    if (name !== "" && !draft.has("secret", "name", nameKey(name)))
      throw new SkeinError("NOT_FOUND", { kind: "secret", name });
  }
  const everyone = update.addedProxies.find((block) => block.endsWith("/0"));
  if (everyone !== undefined)
    throw invalid(
      `trusted proxy ${everyone} would let any client forge its address, and pass every allow list: name the addresses of the load balancer`,
    );
  const [exposure] = listExposedSecrets(draft, update);
  if (exposure !== undefined) throw invalid(exposure);
  if (JSON.stringify(settings) !== JSON.stringify(row.settings))
    draft.put("ingress", dropUnlistedNames({ ...row, settings, settingsChangedAt: now }));
  return { id: ingressId, warnings: nameWarnings };
}

/**
 * Describes the services that already mount a secret that the ingress settings will use. From now on only an
 * admin can mount such a secret, but existing mounts remain.
 */
function listExposedSecrets(draft: Draft, { values }: IngressUpdate): readonly string[] {
  const secrets = getIngressSecretNames(values).flatMap((name) => draft.find("secret", "name", nameKey(name)));
  return [...new Set(secrets)].flatMap(({ id, spec }) =>
    draft
      .find("service", "secret", id)
      .map(
        (service) =>
          `service ${service.spec.Name} mounts secret ${spec.Name}, so users who can deploy that service can read the credential: use a separate secret with a new credential`,
      ),
  );
}

/** Lists the changes for the audit log. None of the settings is secret, but CA certificates are too long to include. */
export function describeIngressUpdate(update: IngressUpdate): readonly string[] {
  const { values, addedProxies, removedProxies, addedNames = [], removedNames = [] } = update;
  return [
    ...Object.entries(values).map(([name, value]) =>
      name === "acmeCa" && value !== "" ? getFlagName(name) : `${getFlagName(name)}=${value}`,
    ),
    ...addedProxies.map((block) => `trusted-proxy-add ${block}`),
    ...removedProxies.map((block) => `trusted-proxy-rm ${block}`),
    ...addedNames.map((name) => `dns-name-add ${name}`),
    ...removedNames.map((name) => `dns-name-rm ${name}`),
  ];
}

function applyUpdate(before: IngressSettings, update: IngressUpdate): IngressSettings {
  const { values, addedProxies, removedProxies } = update;
  const { trustedProxies: trusted = [] } = before;
  const unknownProxy = removedProxies.find((block) => !trusted.includes(block));
  if (unknownProxy !== undefined)
    throw invalid(`${unknownProxy} is not a trusted proxy: run "skein ingress inspect" to list the trusted proxies`);
  const proxies = [...new Set([...trusted.filter((block) => !removedProxies.includes(block)), ...addedProxies])];
  if (proxies.length > maxTrustedProxies)
    throw invalid(`at most ${maxTrustedProxies} trusted proxies are allowed: combine addresses into subnets`);
  // If the DNS provider changes, reset the options of the previous provider.
  const replacesProvider = values.dnsProvider !== undefined && values.dnsProvider !== before.dnsProvider;
  const resetSettings = replacesProvider ? ["dnsSecret", ...rfc2136Settings].map((name) => [name, ""]) : [];
  const mergedSettings = {
    ...before,
    ...Object.fromEntries(resetSettings),
    ...values,
    trustedProxies: proxies,
    dnsNames: applyNameChanges(before.dnsNames ?? [], update),
  };
  const entries = Object.entries<string | readonly string[]>(mergedSettings);
  return Object.fromEntries(entries.filter(([, value]) => value.length > 0));
}

function validateCombination(settings: IngressSettings): void {
  const requireSetting = (name: ScalarSetting, by: string): void => {
    if (settings[name] === undefined) throw invalid(`${by} requires ${describeSetting(name)}`);
  };
  const { acmeEabKeyId, acmeEabSecret, acmeChallenge, dnsProvider, dnsSecret } = settings;
  if (settings.proxyProtocol === "on" && settings.trustedProxies === undefined) {
    throw invalid(
      `${describeSetting("proxyProtocol")} requires a trusted proxy: add the load balancer's addresses with --trusted-proxy-add, or pass --proxy-protocol off`,
    );
  }
  if (acmeEabKeyId !== undefined) requireSetting("acmeEabSecret", describeSetting("acmeEabKeyId"));
  if (acmeEabSecret !== undefined) requireSetting("acmeEabKeyId", describeSetting("acmeEabSecret"));
  if (acmeChallenge === "dns-01") requireSetting("dnsProvider", "the dns-01 challenge");
  if (settings.dnsNames !== undefined) requireSetting("dnsProvider", `the DNS name ${settings.dnsNames[0]}`);
  if (dnsSecret !== undefined) requireSetting("dnsProvider", describeSetting("dnsSecret"));
  if (dnsProvider !== undefined) requireSetting("dnsSecret", `the DNS provider ${dnsProvider}`);
  if (dnsProvider === "rfc2136") {
    requireSetting("dnsServer", "the DNS provider rfc2136");
    requireSetting("dnsTsigKey", "the DNS provider rfc2136");
    return;
  }
  const unused = rfc2136Settings.find((name) => settings[name] !== undefined);
  if (unused !== undefined) throw invalid(`${describeSetting(unused)} requires the DNS provider rfc2136`);
}
