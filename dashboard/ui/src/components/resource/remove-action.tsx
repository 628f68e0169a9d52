import { Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import { useLocation } from "wouter";
import type { LiveService } from "../../../../../model/api/live.ts";
import { callApi } from "../../data/api.ts";
import { Action } from "../action.tsx";
import { quoteShellArgument } from "../format.ts";
import { Callout } from "./callout.tsx";
import type { ResourceKind } from "./usage.ts";
import { ServiceLinks } from "./used-by.tsx";

interface RemoveActionProps {
  readonly kind: ResourceKind;
  readonly row: { readonly id: string; readonly name: string };
  readonly users: readonly LiveService[];
  readonly stack?: string;
  /** The page to open afterwards. */
  readonly next: string;
}

export function RemoveAction({ kind, row: { id, name }, users, stack, next }: RemoveActionProps): ReactNode {
  const [, navigate] = useLocation();
  const remove = async (signal: AbortSignal): Promise<void> => {
    await callApi(`/${kind}s/${id}`, { method: "DELETE", signal });
    navigate(next);
  };
  return (
    <Action
      variant="danger"
      label="Remove"
      icon={Trash2}
      stack={stack}
      description={`Removes the ${kind} ${name}. Services cannot roll back to revisions that used it.${kind === "secret" ? " For seven days, an admin can restore it on the Secrets page." : ""}`}
      command={`skein ${kind} rm ${quoteShellArgument(name)}`}
      isSubmitDisabled={users.length > 0}
      run={remove}
    >
      {users.length > 0 && (
        <Callout level="blocked">
          The {kind} is in use. First remove it from these services:{" "}
          <span className="links">
            <ServiceLinks services={users} />
          </span>
        </Callout>
      )}
    </Action>
  );
}
