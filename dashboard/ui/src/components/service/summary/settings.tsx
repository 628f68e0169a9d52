import type { ReactNode } from "react";
import { Link } from "wouter";
import { formatDuration } from "../../../../../../client/text/duration.ts";
import type { Service } from "../../../../../../model/api/responses.ts";
import type { FileTarget, Healthcheck, Mount, ServiceSpec } from "../../../../../../model/service/spec.ts";
import { getResourcePath, getVolumePath } from "../../../data/navigation.ts";
import { CopyButton } from "../../common.tsx";
import { quoteShellArgument } from "../../format.ts";
import { Card } from "../../ui/layout.tsx";
import {
  describeMode,
  describePlacement,
  describeResources,
  describeRestartPolicy,
  describeUpdatePolicy,
  getHealthCommand,
} from "./describe.ts";
import { Items, MutedText, Properties } from "./properties.tsx";

interface SpecProps {
  readonly spec: ServiceSpec;
}

export function ContainerCard({ spec }: SpecProps): ReactNode {
  const { Image, Command = [], Args = [], Env = [], User, Healthcheck: check } = spec.TaskTemplate.ContainerSpec;
  const [image, digest] = Image.split("@");
  const command = [...Command, ...Args].map(quoteShellArgument).join(" ");
  // Values are never shown here, because they often contain passwords and this page is often on a shared screen.
  const names = Env.map((variable) => variable.split("=", 1)[0]);
  const rows = {
    Image: <code>{image}</code>,
    Digest:
      digest === undefined ? (
        <MutedText>Not pinned to a digest</MutedText>
      ) : (
        <span className="digest">
          <code title={digest}>{digest}</code>
          <CopyButton text={digest} />
        </span>
      ),
    Command: command === "" ? <MutedText>Image default</MutedText> : <code>{command}</code>,
    User: User || undefined,
    "Health check": <HealthCheck check={check} />,
    Environment: <Items isInline items={names.map((name) => <code key={name}>{name}</code>)} />,
  };
  return (
    <Card title="Container">
      <Properties rows={rows} />
    </Card>
  );
}

function HealthCheck({ check }: { readonly check: Healthcheck | undefined }): ReactNode {
  const command = getHealthCommand(check);
  if (command === "") return <MutedText>{check?.Test?.[0] === "NONE" ? "Disabled" : "Image default"}</MutedText>;
  return (
    <>
      <code>{command}</code>{" "}
      {check?.Interval ? <MutedText>{`every ${formatDuration(check.Interval)}`}</MutedText> : undefined}
    </>
  );
}

export function StorageCard({ spec }: SpecProps): ReactNode {
  const { Mounts = [], Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
  const rows = {
    Mounts: <Items items={Mounts.map(renderMount)} />,
    Secrets: (
      <Items
        items={Secrets.map(({ SecretID, SecretName, File }) =>
          renderFile("secret", { id: SecretID, name: SecretName }, File),
        )}
      />
    ),
    Configs: (
      <Items
        items={Configs.map(({ ConfigID, ConfigName, File }) =>
          renderFile("config", { id: ConfigID, name: ConfigName }, File),
        )}
      />
    ),
  };
  return (
    <Card title="Storage">
      <Properties rows={rows} />
    </Card>
  );
}

function renderMount({ Type, Source = "", Target, ReadOnly }: Mount): ReactNode {
  // A templated name expands to a different volume for each task, so there is no single volume page to link to.
  const hasPage = Type === "volume" && Source !== "" && !Source.includes("{{");
  return (
    <>
      {hasPage ? <Link href={getVolumePath(Source)}>{Source}</Link> : Source} {Source !== "" && "→ "}
      <code>{Target}</code> <MutedText>{`${Type}${ReadOnly === true ? ", read-only" : ""}`}</MutedText>
    </>
  );
}

function renderFile(
  kind: "secret" | "config",
  object: { readonly id: string; readonly name: string },
  file: FileTarget | undefined,
): ReactNode {
  const directory = file?.Name.startsWith("/") ? "" : kind === "secret" ? "/run/secrets/" : "/";
  return (
    <>
      <Link href={getResourcePath(kind, object)}>{object.name}</Link>
      {file !== undefined && (
        <>
          {" → "}
          <code>{directory + file.Name}</code>
        </>
      )}
    </>
  );
}

export function DeploymentCard({ spec, details }: SpecProps & { readonly details: Service }): ReactNode {
  const { Resources, Placement, RestartPolicy } = spec.TaskTemplate;
  const schedule = spec.Labels["skein.schedule"];
  const rows = {
    Mode: describeMode(spec.Mode),
    Schedule: schedule && <code>{schedule}</code>,
    Autoscaling: details.AutoscaleStatus?.Message,
    Limits: describeResources(Resources?.Limits) || <MutedText />,
    Reservations: describeResources(Resources?.Reservations) || <MutedText />,
    Placement: <Items items={describePlacement(Placement)} empty="No constraints" />,
    "Update policy": spec.UpdateConfig && describeUpdatePolicy(spec),
    "Restart policy": describeRestartPolicy(RestartPolicy),
  };
  return (
    <Card title="Deployment">
      <Properties rows={rows} />
    </Card>
  );
}
