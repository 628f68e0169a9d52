import { Pencil, Play, RotateCw, Scaling, Shuffle, Square, Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link, useLocation } from "wouter";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Service } from "../../../../../model/api/responses.ts";
import { callApi } from "../../data/api.ts";
import { isJob } from "../../data/derive.ts";
import { getServicePath } from "../../data/navigation.ts";
import { setNotice } from "../../data/notice.ts";
import { usePermission } from "../../data/permission.ts";
import { sendChange } from "../../data/refresh.ts";
import { Action } from "../action.tsx";
import { pluralize } from "../format.ts";
import { ActionMenu } from "../ui/action-menu.tsx";
import { NumberField } from "../ui/form.tsx";
import { RunNow } from "./runs.tsx";
import { PausedUpdateWarning, updateService } from "./service-update.tsx";

interface ServiceProps {
  readonly service: LiveService;
}

/** The actions in the header of a service's page. */
export function ServiceActions({ service }: ServiceProps): ReactNode {
  const { id, name, stack, isStopped, mode } = service;
  const [, navigate] = useLocation();
  if (!usePermission("deploy", stack)) return undefined;
  const getPostActionProps = (verb: string) => ({
    stack,
    command: `skein service ${verb} ${name}`,
    run: (signal: AbortSignal) => sendChange(`/skein/v1/services/${id}/${verb}`, { signal }),
  });
  const isScalable = mode === "replicated" && !isStopped;
  return (
    <>
      <Link href={`${getServicePath(service)}/edit`} className="button primary">
        <Pencil />
        Edit
      </Link>
      {isStopped && (
        <Action
          label="Start"
          title={`Start ${name}`}
          icon={Play}
          description={`Starts ${name} with its previous number of tasks.`}
          {...getPostActionProps("start")}
        />
      )}
      {isScalable && <ScaleAction service={service} />}
      {!isStopped && isJob(service) && <RunNow service={service} />}
      {!isStopped && !isJob(service) && (
        <Action
          label="Restart"
          title={`Restart ${name}`}
          icon={RotateCw}
          description={`Replaces the tasks of ${name} with a rolling restart.`}
          {...getPostActionProps("restart")}
        />
      )}
      <ActionMenu>
        {isScalable && (
          <Action
            label="Rebalance"
            title={`Rebalance ${name}`}
            icon={Shuffle}
            description={`Moves the fewest tasks needed to spread ${name} evenly across the nodes.`}
            {...getPostActionProps("rebalance")}
          />
        )}
        {!isStopped && (
          <Action
            label="Stop"
            title={`Stop ${name}`}
            icon={Square}
            variant="danger"
            description={`Stops all tasks of ${name}. You can start the service again later.`}
            {...getPostActionProps("stop")}
          />
        )}
        <Action
          isIrreversible
          label="Remove"
          title={`Remove ${name}`}
          icon={Trash2}
          stack={stack}
          description={`Removes ${name}, including its tasks, logs and history. Volumes are not removed.`}
          command={`skein service rm ${name}`}
          run={(signal) => callApi(`/services/${id}`, { method: "DELETE", signal }).then(() => navigate("/services"))}
        />
      </ActionMenu>
    </>
  );
}

function ScaleAction({ service }: ServiceProps): ReactNode {
  const { id, name, stack, replicas = 1 } = service;
  const [input, setInput] = useState("");
  const scale = async (signal: AbortSignal): Promise<void> => {
    const requested = Number(input);
    await updateService(id, () => ({ Mode: { Replicated: { Replicas: requested } } }), signal);
    // The managers keep an autoscaled service within its range, and ignore a repeated request for the same count.
    const { Spec } = await callApi<Service>(`/services/${id}`, { signal });
    const [range, actual = requested] = [Spec.Labels["skein.autoscale"], Spec.Mode.Replicated?.Replicas];
    if (range !== undefined && actual !== requested)
      setNotice(
        `${name} has ${pluralize(actual, "replica")} instead of ${requested}, because it is autoscaled within the range ${range}. To change the range, edit the service.`,
      );
  };
  return (
    <Action
      label="Scale"
      title={`Scale ${name}`}
      icon={Scaling}
      stack={stack}
      description={`Sets the number of replicas for ${name}.`}
      command={`skein service scale ${name}=${input || "NUMBER"}`}
      run={scale}
      onOpen={() => setInput(String(replicas))}
    >
      <NumberField
        label="Replicas"
        min="0"
        value={input}
        set={setInput}
        required
        hint={
          stack === ""
            ? undefined
            : `The next deploy of the stack ${stack} resets the replica count to the value in the compose file.`
        }
      />
      <PausedUpdateWarning service={service} />
    </Action>
  );
}
