import type { Pausable } from "../../../base/pausable.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { CommandEnvelope, CommandResult, CoreCommand } from "../../../model/cluster/command.ts";
import type { Rows, TableName, View } from "../../../model/cluster/view.ts";
import type { CommandRoute } from "../../api/command-route.ts";
import type { ClusterViews } from "../../authz/rbac/visible-view.ts";
import type { Draft } from "../../store/draft.ts";
import type { Context } from "../context.ts";

/** Everything about one kind of command, from the HTTP request to the changed rows. */
export interface CommandDefinition<Input> {
  /** Absent if only controllers, nodes or the routes of other commands submit this command. */
  readonly routes?: readonly CommandRoute<Input>[];
  /**
   * "admin" denies the command to every restricted caller. A function throws unless the deployer may use the command on
   * the objects that it names. `authorizeServiceChange` then checks what the command did.
   */
  readonly access: "admin" | ((command: Input, caller: Caller, rows: ClusterViews) => void);
  /** "none" is for commands that users cannot request. */
  readonly audit: { [Table in TableName]: AuditRule<Input, Table> }[TableName] | "none";
  /** Set if the command changes services only by executing other commands, each of which is authorized on its own. */
  readonly isCompound?: true;
  /**
   * Writes the changes to the draft. The draft is discarded if this function throws. A command that can take long returns
   * a pausable computation. The cluster state does not change during its pauses.
   */
  readonly apply: (draft: Draft, command: Input, context: Context) => CommandResult | Pausable<CommandResult>;
  /**
   * The part of `apply` that validates the command, for a validation that can take long. The leader runs it on a frozen
   * view while it commits other changes. It must not write to `draft`. It returns the result if there is nothing to write.
   */
  readonly prepare?: (draft: Draft, command: Input, context: Context) => Pausable<CommandResult | Completion>;
}

/**
 * The rest of `apply` after `prepare`. Everything that `prepare` has read is unchanged in `draft`, but time has passed.
 * A completion must not read the drafts of `prepare` again, except for their changes. It may be called several times.
 */
export type Completion = (draft: Draft, context: Context) => CommandResult | Pausable<CommandResult>;

/** Has a definition for every kind of command in the union. */
export type CommandTable<Union extends { readonly kind: string }> = {
  readonly [Kind in Union["kind"]]: CommandDefinition<Union & CommandEnvelope & { readonly kind: Kind }>;
};

/** Describes a command in the audit log. Never include a secret value. */
export interface AuditRule<Input, Table extends TableName = TableName> {
  /** The table with the object that the command changes. */
  readonly table: Table;
  /** The equivalent CLI command, such as "service update". */
  readonly action: string | ((command: Input) => string);
  /** The default is the ID in the command's result, or else the command's `nodeId` or `id`. */
  readonly getTargetId?: (command: Input) => string;
  /** The text after the action. The default is the name of the object. */
  readonly getSubject?: (command: Input, row: Rows[Table] | undefined) => string;
  /** Returns a short summary of each change, such as "image web:1 → web:2". */
  readonly getDetails?: (command: Input, change: RowChange<Table>, view: View) => readonly string[];
  /** Whether a rejection is the answer to a question of the client, and is therefore not recorded. */
  readonly isExpected?: (command: Input, reason: string) => boolean;
  /** Records the command even though it changes nothing. */
  readonly isReadOnly?: true;
}

/** `after` is undefined if the object was removed or the command was rejected. */
export interface RowChange<Table extends TableName = TableName> {
  readonly before: Rows[Table] | undefined;
  readonly after: Rows[Table] | undefined;
  readonly result?: CommandResult;
}

/** The commands that record denied requests have no definition, because they are part of the audit log itself. */
export type CoreCommandTable = CommandTable<
  Exclude<CoreCommand, { readonly kind: "noteRefusal" | "noteRefusedRequests" }>
>;
