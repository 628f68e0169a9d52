import { createPrivateKey, X509Certificate } from "node:crypto";
import { getErrorMessage } from "../../../base/error.ts";
import type { CaConfig, Cluster, NextRoot, RootCa } from "../../../model/cluster/cluster.ts";
import { findExternalCasForRoot, isSamePem, type PreparedCa } from "../../../model/cluster/root-ca.ts";
import { invalid, SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { dayMs, getNodeValidity } from "../renewal.ts";
import { createRoot, Issuer } from "./certificate.ts";
import { ExternalSigner } from "./external-signer.ts";
import { generateKey, getPublicKey } from "./key.ts";
import { createRequest, toPem } from "./request.ts";
import type { SignerOptions } from "./signer.ts";

/**
 * The minimum remaining validity of a new root CA, in days. The minimum is long to keep rotations rare, because every
 * rotation involves all nodes.
 */
const minRootValidityDays = 365;

/**
 * Prepares the root certificate for new CA settings, and cross-signs it with the current root. Each required external
 * CA is tested by having it sign a test certificate. Throws SkeinError INVALID.
 */
export async function prepareCa(
  cluster: Pick<Cluster, "rootCa" | "nextRoot" | "spec">,
  requested: CaConfig,
  options: SignerOptions,
): Promise<PreparedCa> {
  const { rootCa, nextRoot, spec } = cluster;
  const { SigningCACert, SigningCAKey = "", ...rest } = requested;
  const userRoot = SigningCACert === undefined ? undefined : parseRoot(SigningCACert, SigningCAKey, options);
  const config = withRootCertificates(rest, rootCa.certificate);
  const isForced = (requested.ForceRotate ?? 0) !== (spec.CAConfig.ForceRotate ?? 0);
  if (userRoot === undefined && !isForced) {
    const hasSameExternalCas = JSON.stringify(config.ExternalCAs) === JSON.stringify(spec.CAConfig.ExternalCAs);
    if (!hasSameExternalCas) await requireSigner(nextRoot ?? rootCa, config, options);
    return { config };
  }
  const root = userRoot ?? createRoot(options.clock.now(), options.random);
  await requireSigner(root, config, options);
  if (isSamePem(root.certificate, rootCa.certificate)) {
    return { config, root: { kind: "stay", root: { ...rootCa, key: root.key } } };
  }
  const isNextRoot = nextRoot !== undefined && isSamePem(root.certificate, nextRoot.certificate);
  const crossSigned = isNextRoot ? nextRoot.crossSigned : await crossSign(rootCa, root, config, options);
  const next: NextRoot = { ...root, crossSigned };
  return { config, root: { kind: "next", root: next, from: rootCa.certificate } };
}

/**
 * Returns the first root CA of a new swarm. This root is supplied by the user, fetched from an external CA, or
 * generated. Throws SkeinError INVALID.
 */
export async function prepareFirstRoot(
  requested: CaConfig,
  options: SignerOptions,
): Promise<{ readonly config: CaConfig; readonly root: RootCa }> {
  const { SigningCACert, SigningCAKey = "", ...rest } = requested;
  const externalCa = rest.ExternalCAs?.[0];
  if (SigningCACert === undefined && externalCa === undefined) {
    return { config: rest, root: createRoot(options.clock.now(), options.random) };
  }
  const certificate =
    SigningCACert ??
    externalCa?.CACert ??
    (externalCa && (await ExternalSigner.fetchRoot(externalCa, options).catch(rethrowAsInvalid)));
  const root = parseRoot(certificate ?? "", SigningCAKey, options);
  const config = withRootCertificates(rest, root.certificate);
  await requireSigner(root, config, options);
  return { config, root };
}

/** Fills in the current root certificate for each external CA that has no root certificate configured. */
function withRootCertificates(config: CaConfig, current: string): CaConfig {
  const { ExternalCAs } = config;
  if (ExternalCAs === undefined) return config;
  return { ...config, ExternalCAs: ExternalCAs.map((ca) => ({ ...ca, CACert: ca.CACert ?? current })) };
}

/** Parses and validates a user-supplied root CA. Throws INVALID. */
function parseRoot(certificate: string, key: string, { clock }: SignerOptions): RootCa {
  const invalidRoot = (problem: string, cause?: unknown): SkeinError =>
    new SkeinError("INVALID", { reason: `the root certificate ${problem}` }, cause);
  const blocks = certificate.match(/-----BEGIN CERTIFICATE-----/g) ?? [];
  if (blocks.length > 1) throw invalidRoot("must be a single certificate, but the input contains several");
  const parsed = mapError(
    () => new X509Certificate(certificate),
    (problem) => invalidRoot(`cannot be read: ${problem}`),
  );
  if (!parsed.ca) throw invalidRoot("is not a CA certificate (CA:TRUE)");
  if (!parsed.verify(parsed.publicKey)) throw invalidRoot("is not self-signed");
  const now = clock.now();
  if (parsed.validFromDate.getTime() > now) throw invalidRoot(`is not valid until ${parsed.validFrom}`);
  if (parsed.validToDate.getTime() < now + minRootValidityDays * dayMs) {
    throw invalidRoot(`expires too soon, at ${parsed.validTo}: it must be valid for another year`);
  }
  const root = { certificate: toPem("CERTIFICATE", parsed.raw), key: "" };
  if (key === "") return root;
  const secret = mapError(
    () => createPrivateKey(key),
    (problem) => invalidRoot(`has an unreadable key: ${problem}`),
  );
  if (!parsed.checkPrivateKey(secret)) throw invalidRoot("does not match the key");
  const rootWithKey = { ...root, key: secret.export({ type: "pkcs8", format: "pem" }).toString() };
  // Signs a test certificate, so that an unusable key is rejected now rather than later.
  const validity = getNodeValidity(now, 0);
  const testRequest = { names: ["skein"], addresses: [], publicKey: getPublicKey(generateKey()), validity };
  mapError(
    () =>
      new Issuer(rootWithKey).signServer(testRequest, { bytes: (count) => new Uint8Array(count), fraction: () => 0 }),
    invalidRoot,
  );
  return rootWithKey;
}

function mapError<Result>(attempt: () => Result, failure: (problem: string, cause: unknown) => SkeinError): Result {
  try {
    return attempt();
  } catch (error) {
    throw failure(getErrorMessage(error), error);
  }
}

/** Throws INVALID unless the managers or an external CA can sign with this root. */
async function requireSigner(root: RootCa, { ExternalCAs }: CaConfig, options: SignerOptions): Promise<void> {
  const services = findExternalCasForRoot(ExternalCAs, root.certificate);
  if (services.length === 0 && root.key !== "") return;
  if (services.length === 0) {
    const hint = "specify its key with --ca-key, or an external CA with --external-ca";
    throw invalid(`no signer is available for this root certificate: ${hint}`);
  }
  const testIdentity = { nodeId: asId<"node">("trial"), clusterId: asId<"cluster">("trial"), role: "worker" } as const;
  const testRequest = { ...testIdentity, request: createRequest(generateKey()), validity: getNodeValidity(0, 0) };
  // Tests every external CA, because any of them may later be the only one available.
  for (const service of services) {
    await new ExternalSigner([service], root.certificate, options).sign(testRequest).catch(rethrowAsInvalid);
  }
}

/**
 * Cross-signs the next root with the current root, so that peers that trust only the current root accept new
 * certificates.
 */
async function crossSign(current: RootCa, next: RootCa, config: CaConfig, options: SignerOptions): Promise<string> {
  if (current.key !== "") return new Issuer(current).signRoot(next.certificate, options.random);
  if (next.key === "") {
    const hint = "first rotate to a Skein-managed root with `docker swarm ca --rotate`, then rotate to the new CA";
    throw invalid(`cannot rotate directly from one external CA to another, because neither key is available: ${hint}`);
  }
  const services = findExternalCasForRoot(config.ExternalCAs, current.certificate);
  if (services.length === 0) {
    throw invalid(
      "the current root certificate must sign the new root: also specify the current root's external CA with --external-ca",
    );
  }
  const signer = new ExternalSigner(services, current.certificate, options);
  return await signer.signRoot(next.certificate, createRequest(next.key)).catch(rethrowAsInvalid);
}

/**
 * Reports an external CA failure as invalid settings. The user is in the process of changing these settings and can
 * correct them.
 */
function rethrowAsInvalid(error: unknown): never {
  if (error instanceof SkeinError && error.code === "UNAVAILABLE") throw invalid(error.message);
  throw error;
}
