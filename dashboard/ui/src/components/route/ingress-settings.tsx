import { Settings } from "lucide-react";
import { type ReactNode, useState } from "react";
import {
  challengeTypes,
  defaultAcmeDirectory,
  dnsProviderNames,
  getFlagName,
  type IngressResponse,
  type IngressUpdateRequest,
  type ScalarSetting,
  stagingAcmeDirectory,
  tsigAlgorithms,
} from "../../../../../model/http/ingress.ts";
import { compare } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { sendChange, useRefreshingFetch } from "../../data/refresh.ts";
import { Action } from "../action.tsx";
import { DetailList, LoadingOrError } from "../common.tsx";
import { SelectField, TextAreaField, TextField } from "../ui/form.tsx";
import { Card } from "../ui/layout.tsx";
import { formatCommand } from "../volume/shared.tsx";
import { IngressNodeList, SelectIngressNodes } from "./ingress-nodes.tsx";

const path = "/skein/v1/ingress";
const directoryNames: ReadonlyMap<string, string> = new Map([
  [defaultAcmeDirectory, "Let's Encrypt"],
  [stagingAcmeDirectory, "Let's Encrypt (staging)"],
]);

type Setting = Capitalize<ScalarSetting>;
type Edits = Readonly<Partial<Record<Setting, string>>>;

/** Only admins can read these settings. */
export function IngressCard(): ReactNode {
  const { data, error } = useRefreshingFetch(path);
  const actions = (
    <>
      <SelectIngressNodes />
      {data !== undefined && <EditSettings settings={data} />}
    </>
  );
  return (
    <Card
      title="Ingress settings"
      description="The ingress nodes listen on ports 80 and 443 while at least one route exists."
      actions={actions}
    >
      {data === undefined ? (
        <LoadingOrError error={error} />
      ) : (
        <DetailList
          details={{
            "Ingress nodes": <IngressNodeList />,
            "Certificate authority": directoryNames.get(data.AcmeDirectory) ?? data.AcmeDirectory,
            "ACME email": data.AcmeEmail || "Not set",
            Challenge: data.AcmeChallenge,
            "DNS provider": data.DnsProvider || "None",
            ...(data.DnsNames && { "DNS names": data.DnsNames.join(", ") }),
            "Trusted proxies": data.TrustedProxies.join(", ") || "None",
            "PROXY protocol": data.ProxyProtocol,
          }}
        />
      )}
    </Card>
  );
}

function EditSettings({ settings }: { readonly settings: IngressResponse }): ReactNode {
  const [edits, setEdits] = useState<Edits>({});
  const [proxyText, setProxyText] = useState<string>();
  const proxies = proxyText?.split(/[\s,]+/).filter(Boolean) ?? settings.TrustedProxies;
  const added = proxies.filter((proxy) => !settings.TrustedProxies.includes(proxy));
  const removed = settings.TrustedProxies.filter((proxy) => !proxies.includes(proxy));
  // The cast is safe, because the keys of `edits` are settings.
  const changes = Object.entries(edits).filter(([name, value]) => value !== settings[name as Setting]);
  const body: IngressUpdateRequest = {
    ...Object.fromEntries(changes),
    TrustedProxiesAdd: added,
    TrustedProxiesRemove: removed,
  };
  const flags = [
    // `getFlagName` turns the initial capital letter into a hyphen and a lowercase letter, which completes the "--"
    // prefix.
    ...changes.flatMap(([name, value]) => [
      `-${getFlagName(name)}`,
      name === "AcmeCa" && value !== "" ? "ca.pem" : value,
    ]),
    ...added.flatMap((proxy) => ["--trusted-proxy-add", proxy]),
    ...removed.flatMap((proxy) => ["--trusted-proxy-rm", proxy]),
  ];
  return (
    <Action
      requiresAdmin
      label="Edit settings"
      title="Ingress settings"
      submitLabel="Save"
      icon={Settings}
      description="The settings apply to all routes. Failed certificate orders are retried after a change."
      command={formatCommand("ingress update", ...flags)}
      isSubmitDisabled={flags.length === 0}
      onOpen={() => {
        setEdits({});
        setProxyText(undefined);
      }}
      run={(signal) => sendChange(path, { body, signal })}
    >
      <SettingFields values={{ ...settings, ...edits }} update={(part) => setEdits({ ...edits, ...part })} />
      <TextAreaField
        rows={2}
        label="Trusted proxies"
        rejects={/trusted ?prox/i}
        hint="The addresses or subnets of a CDN or load balancer in front of the cluster, one per line."
        value={proxyText ?? settings.TrustedProxies.join("\n")}
        set={setProxyText}
      />
      <SelectField
        label="PROXY protocol"
        hint="If on, every connection from a trusted proxy must start with a PROXY protocol header."
        options={["off", "on"]}
        value={edits.ProxyProtocol ?? settings.ProxyProtocol}
        set={(ProxyProtocol) => setEdits({ ...edits, ProxyProtocol })}
      />
    </Action>
  );
}

const emptyRfc2136Settings: Edits = { DnsServer: "", DnsTsigKey: "", DnsTsigAlgorithm: "" };

function SettingFields({
  values,
  update,
}: {
  readonly values: IngressResponse;
  readonly update: (part: Edits) => void;
}): ReactNode {
  const secretNames = [...useCluster().tables.secret.values()].map(({ name }) => name).sort(compare);
  const secrets = [{ value: "", label: "None" }, ...secretNames];
  const bind = (name: Setting) => ({
    rejects: new RegExp(`^${name}\\b`),
    value: values[name],
    set: (value: string) => update({ [name]: value }),
  });
  const setProvider = (DnsProvider: string): void =>
    update({
      DnsProvider,
      ...(DnsProvider === "rfc2136" ? { DnsTsigAlgorithm: tsigAlgorithms[0] } : emptyRfc2136Settings),
      ...(DnsProvider === "" && { DnsSecret: "", AcmeChallenge: "http-01" }),
    });
  return (
    <>
      <TextField
        type="email"
        label="ACME email"
        hint="The contact address for your certificate authority account."
        {...bind("AcmeEmail")}
      />
      <TextField
        label="ACME directory"
        hint="Leave this field empty for Let's Encrypt, or enter “staging” for its test environment. Changing the value reissues all certificates and accepts the new authority's terms of service."
        {...bind("AcmeDirectory")}
      />
      <SelectField
        label="DNS provider"
        hint="Wildcard certificates need a DNS provider."
        value={values.DnsProvider}
        set={setProvider}
        options={[{ value: "", label: "None" }, ...dnsProviderNames]}
      />
      {values.DnsProvider !== "" && (
        <div className="columns">
          <SelectField required label="Secret with the DNS credential" options={secrets} {...bind("DnsSecret")} />
          <SelectField label="Challenge for non-wildcard hosts" options={challengeTypes} {...bind("AcmeChallenge")} />
        </div>
      )}
      {values.DnsProvider === "rfc2136" && (
        <div className="columns">
          <TextField required label="Primary nameserver" {...bind("DnsServer")} />
          <TextField required label="TSIG key name" {...bind("DnsTsigKey")} />
          <SelectField label="TSIG algorithm" options={tsigAlgorithms} {...bind("DnsTsigAlgorithm")} />
        </div>
      )}
      <details className="more-settings">
        <summary>More settings</summary>
        <div className="fields">
          <TextField label="External account key ID" {...bind("AcmeEabKeyId")} />
          <SelectField label="Secret with the external account key" options={secrets} {...bind("AcmeEabSecret")} />
          <TextAreaField rows={2} label="CA certificates of a private ACME server" {...bind("AcmeCa")} />
          <TextField
            label="DNS resolver for challenge checks"
            placeholder="The leader's resolver"
            {...bind("DnsResolver")}
          />
        </div>
      </details>
    </>
  );
}
