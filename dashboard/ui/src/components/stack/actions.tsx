import { Play, RotateCw, Square } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { StackAction } from "../../../../../client/stack/actions.ts";
import { isJob, type ServiceRow } from "../../data/derive.ts";
import { usePermission } from "../../data/permission.ts";
import { ActionDialog } from "../action.tsx";
import { formatCommand } from "../volume/shared.tsx";

const actions = {
  start: {
    label: "Start",
    Icon: Play,
    effect: "Starts the services that were stopped with the stack, dependencies first.",
  },
  restart: {
    label: "Restart",
    Icon: RotateCw,
    effect: "Replaces the tasks of the running services, dependencies first.",
  },
  stop: { label: "Stop", Icon: Square, effect: "Stops all services, dependencies last. Data is kept." },
} as const;

interface StackActionsProps {
  readonly stack: string;
  readonly rows: readonly ServiceRow[];
}

/** The dialog is separate from the buttons, because an action hides its own button before it has finished. */
export function StackActions({ stack, rows }: StackActionsProps): ReactNode {
  const [opened, setOpened] = useState<StackAction>();
  if (!usePermission("deploy", stack)) return undefined;
  const active = rows.map(({ service }) => service).filter(({ isStopped }) => !isStopped);
  const isAvailable = {
    start: active.length < rows.length,
    restart: active.some((service) => !isJob(service)),
    // A finished job is never marked as stopped.
    stop: active.some((service) => !isJob(service) || active.length === rows.length),
  };
  return (
    <>
      {(["start", "restart", "stop"] as const)
        .filter((action) => isAvailable[action])
        .map((action) => {
          const { label, Icon } = actions[action];
          return (
            <button key={action} type="button" onClick={() => setOpened(action)}>
              <Icon />
              {label}
            </button>
          );
        })}
      {opened !== undefined && (
        <ActionDialog
          label={actions[opened].label}
          title={`${actions[opened].label} stack ${stack}`}
          variant={opened === "stop" ? "danger" : "default"}
          description={`${actions[opened].effect} Keep this dialog open until the last service has finished.`}
          command={formatCommand(`stack ${opened}`, stack)}
          run={async (signal) => (await import("../../compose/stack-action.ts")).runAction(stack, opened, signal)}
          onClose={() => setOpened(undefined)}
        />
      )}
    </>
  );
}
