import { Pencil } from "lucide-react";
import type { ReactNode } from "react";
import { useLocation } from "wouter";
import { type DraftSubject, getEditorPath } from "../../compose/draft.ts";
import { usePermission } from "../../data/permission.ts";

/** Opens the running stack, or one of its revisions, in the editor of the deploy page. */
export function EditStackButton({ className, ...subject }: DraftSubject & { readonly className?: string }): ReactNode {
  const [, navigate] = useLocation();
  if (!usePermission("deploy", subject.stack)) return undefined;
  return (
    <button type="button" className={className} onClick={() => navigate(getEditorPath(subject))}>
      <Pencil /> Edit and deploy
    </button>
  );
}
