import type { Node, Swarm } from "../../model/api/responses.ts";
import type { CaConfig } from "../../model/cluster/cluster.ts";
import { command } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { present, type Values } from "../flag.ts";
import { pemFile } from "./pem-file.ts";
import { waitForRoot } from "./root-wait.ts";
import { specFlags } from "./spec-flags.ts";

const caFlags = {
  "cert-expiry": specFlags["cert-expiry"],
  "external-ca": specFlags["external-ca"],
  "ca-cert": pemFile("Root certificate to change to, instead of a new one"),
  "ca-key": pemFile("Its key"),
};

export const ca = command({
  usage: "swarm ca [OPTIONS]",
  summary: "Show or replace the swarm's root certificate",
  about:
    "Prints the root certificate that all nodes trust, in PEM form. With --rotate, all nodes move to another one, while " +
    "everything runs. Join tokens change then. Nodes that are off move when they return.",
  examples: [
    ["skein swarm ca > swarm-root.pem", "keep it in a file"],
    [
      "skein swarm ca --rotate --ca-cert root.pem --ca-key root.key",
      "change to a root of your own; without files, to a new one",
    ],
  ],
  flags: {
    ...caFlags,
    rotate: present("Replace the root certificate"),
    detach: present("Return at once instead of waiting for the nodes", "d"),
    quiet: present("Show no progress", "q"),
  },
  arguments: { min: 0, max: 0 },
  run: async (context, values) => {
    const { api, terminal } = context;
    const swarm = await api.get<Swarm>("/swarm");
    if (values.rotate !== true) {
      requireRotate(values);
      terminal.print(rootOf(swarm));
      return 0;
    }
    const { Spec, Version } = swarm;
    const CAConfig = changedConfig(Spec.CAConfig, values);
    const query = {
      version: String(Version.Index),
      rotateWorkerToken: "false",
      rotateManagerToken: "false",
      rotateManagerUnlockKey: "false",
    };
    await api.post("/swarm/update", { query, body: { ...Spec, CAConfig } });
    if (values.detach === true) return 0;
    const look = async () => ({
      swarm: await api.get<Swarm>("/swarm"),
      nodes: await api.get<readonly Node[]>("/nodes"),
    });
    terminal.print(rootOf(await waitForRoot(context, look, values.quiet === true)));
    return 0;
  },
});

function rootOf({ TLSInfo }: Swarm): string {
  if (TLSInfo?.TrustRoot === undefined) throw new CliFailure("No CA information available");
  return `${TLSInfo.TrustRoot.trimEnd()}\n`;
}

function requireRotate(values: Values<typeof caFlags>): void {
  for (const name of Object.keys(caFlags) as (keyof typeof caFlags)[]) {
    const value = values[name];
    if (value === undefined || (Array.isArray(value) && value.length === 0)) continue;
    throw new CliFailure(`--${name} needs --rotate as well`);
  }
}

/** The CA's settings with which the managers change the root certificate. */
function changedConfig(before: CaConfig, values: Values<typeof caFlags>): CaConfig {
  const { "ca-cert": certificate, "ca-key": key, "cert-expiry": expiry, "external-ca": external } = values;
  if (external.length > 0 && certificate === undefined) {
    const other = "to have the current root's certificates signed elsewhere, use: skein swarm update --external-ca";
    throw new CliFailure(`--external-ca needs --ca-cert, the external CA's root certificate; ${other}`);
  }
  if (certificate !== undefined && key === undefined && external.length === 0) {
    throw new CliFailure("--ca-cert needs --ca-key, or an --external-ca that has the key");
  }
  return {
    ...before,
    ...(expiry !== undefined && { NodeCertExpiry: expiry }),
    ...(external.length > 0 && {
      ExternalCAs: external.map((one) => ({ ...one, CACert: one.CACert || (certificate ?? "") })),
    }),
    ...(certificate !== undefined && { SigningCACert: certificate }),
    ...(key !== undefined && { SigningCAKey: key }),
    ...(certificate === undefined && key === undefined && { ForceRotate: (before.ForceRotate ?? 0) + 1 }),
  };
}
