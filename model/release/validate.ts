import { stackLabel } from "../labels/affinity.ts";
import { getServiceSettings } from "../labels/settings.ts";
import { keepsVolumes, volumeAffinityLabel } from "../labels/volume-affinity.ts";
import { isDataMount } from "../service/mount-kind.ts";
import { getMode } from "../service/service.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { invalid } from "../shared/error.ts";
import { type Canary, canaryLabels } from "./canary.ts";
import { type ReleaseCommand, releaseLabels } from "./release-command.ts";

/** Throws INVALID if a release or canary label has an invalid value, or does not apply to this kind of service. */
export function validateReleaseLabels(spec: ServiceSpec): void {
  const { release, canary } = getServiceSettings(spec);
  if (release !== undefined) validateReleaseCommand(spec, release);
  if (canary !== undefined) validateCanary(spec, canary);
}

function validateReleaseCommand(spec: ServiceSpec, { waitFor }: ReleaseCommand): void {
  const label = `label ${releaseLabels.command}`;
  if (getMode(spec.Mode).kind.endsWith("job"))
    throw invalid(`${label}: a job cannot have a release command; use replicated or global mode`);
  const mount = spec.TaskTemplate.ContainerSpec.Mounts?.find(isDataMount);
  if (mount !== undefined && getServiceSettings(spec).onLost.kind === "fence") {
    throw invalid(
      `${label}: the command could write to ${mount.Target} while an old task is running, which is not allowed with skein.on-lost=fence; ` +
        "run the command when the container starts instead",
    );
  }
  if (waitFor.some((name) => [name, `${spec.Labels[stackLabel]}_${name}`].includes(spec.Name)))
    throw invalid(`label ${releaseLabels.waitFor}: a service cannot wait for itself; remove its name`);
}

function validateCanary(spec: ServiceSpec, { previewRoute, receivesTraffic }: Canary): void {
  const label = `label ${canaryLabels.size}`;
  const { onLost, routes } = getServiceSettings(spec);
  if (getMode(spec.Mode).kind !== "replicated")
    throw invalid(`${label}: only supported for replicated services; remove the label`);
  const prefix = `${label}: a canary task runs alongside the old task`;
  if (onLost.kind === "fence")
    throw invalid(`${prefix}, which is not allowed with skein.on-lost=fence; remove one of the labels`);
  if (keepsVolumes(spec)) {
    throw invalid(
      `${prefix}, so both tasks would use the same local volume; remove the label, ` +
        `or set ${volumeAffinityLabel}=off if the volume's data is disposable`,
    );
  }
  if (previewRoute !== undefined && (previewRoute === "" || !routes.some(({ name }) => name === previewRoute))) {
    throw invalid(
      `label ${canaryLabels.previewRoute}: the service has no HTTP route named "${previewRoute}"; ` +
        "define the route with the labels skein.http.NAME.host and skein.http.NAME.port",
    );
  }
  const receivesHttpRequests = receivesTraffic ? routes.length > 0 : previewRoute !== undefined;
  if (spec.Labels[canaryLabels.maxErrorRate] !== undefined && !receivesHttpRequests) {
    throw invalid(
      `label ${canaryLabels.maxErrorRate}: no HTTP route sends requests to the canary tasks, so there are no responses to check; ` +
        "add a route, or remove the label",
    );
  }
}
