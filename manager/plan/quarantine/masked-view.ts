import type { Change, Rows, TableName } from "../../../model/cluster/view.ts";
import type { Draft, Write } from "../../store/draft.ts";
import type { IndexName } from "../../store/index.ts";
import { BaseView, type HiddenRowPredicate, type IndexedView } from "../../store/reads.ts";

/**
 * Hides stored objects from the planner, or replaces them with placeholders. For a given object, the mask must always
 * return the same instance.
 */
export interface RowMask {
  /** Returns undefined if the row is hidden. */
  maskRow<Name extends TableName>(table: Name, row: Rows[Name]): Rows[Name] | undefined;
  /** Whether the planner's writes to the row are ignored. */
  isReadOnly<Name extends TableName>(table: Name, row: Rows[Name]): boolean;
}

/**
 * A view of the cluster state in which some objects are hidden or replaced. The names, ports and addresses of hidden
 * objects remain in use.
 */
export class MaskedView extends BaseView {
  readonly #source: IndexedView;
  readonly #mask: RowMask;

  constructor(source: IndexedView, mask: RowMask) {
    super();
    this.#source = source;
    this.#mask = mask;
  }

  override get<Name extends TableName>(table: Name, id: string): Rows[Name] | undefined {
    const row = this.#source.get(table, id);
    return row === undefined ? undefined : this.#mask.maskRow(table, row);
  }

  override all<Name extends TableName>(table: Name): Iterable<Rows[Name]> {
    return [...this.#source.all(table)].flatMap((row) => this.#mask.maskRow(table, row) ?? []);
  }

  override find<Name extends TableName>(table: Name, index: IndexName<Name>, key: string): readonly Rows[Name][] {
    return this.#source.find(table, index, key).flatMap((row) => this.#mask.maskRow(table, row) ?? []);
  }

  override has<Name extends TableName>(
    table: Name,
    index: IndexName<Name>,
    key: string,
    isHidden?: HiddenRowPredicate<Name>,
  ): boolean {
    return this.#source.has(table, index, key, isHidden);
  }

  override listKeys<Name extends TableName>(table: Name, index: IndexName<Name>, group: string): readonly string[] {
    return this.#source.listKeys(table, index, group);
  }
}

/**
 * A transaction in which some objects are hidden or replaced. Writes go to the underlying transaction, except that
 * writes to read-only objects are ignored.
 */
export class MaskedDraft extends MaskedView implements Draft {
  readonly base: IndexedView;
  readonly #draft: Draft;
  readonly #mask: RowMask;

  /**
   * `base` is the masked view of the committed state that `draft` is based on. The caller must pass the same `base`
   * object until that state or the mask changes.
   */
  constructor(draft: Draft, mask: RowMask, base: IndexedView) {
    super(draft, mask);
    this.#draft = draft;
    this.#mask = mask;
    this.base = base;
  }

  get empty(): boolean {
    return this.#draft.empty;
  }

  put<Name extends TableName>(table: Name, row: Rows[Name]): void {
    if (!this.#mask.isReadOnly(table, row)) this.#draft.put(table, row);
  }

  replace<Name extends TableName>(table: Name, before: Rows[Name] | undefined, row: Rows[Name]): void {
    if (!this.#mask.isReadOnly(table, row)) this.#draft.replace(table, before, row);
  }

  drop(table: TableName, id: string): void {
    const row = this.#draft.get(table, id);
    if (row !== undefined && !this.#mask.isReadOnly(table, row)) this.#draft.drop(table, id);
  }

  changes(): readonly Change[] {
    return this.#draft.changes().flatMap(({ table, id, row }) => {
      const maskRow = row === undefined ? undefined : this.#mask.maskRow(table, row);
      // The cast is needed because TypeScript cannot infer that the row matches the table.
      return row !== undefined && maskRow === undefined ? [] : [{ table, id, row: maskRow } as Change];
    });
  }

  touched(table: TableName, id: string): boolean {
    return this.#draft.touched(table, id);
  }

  before<Name extends TableName>(table: Name, id: string): Rows[Name] | undefined {
    return this.base.get(table, id);
  }

  onWrite(listener: (write: Write) => void): void {
    const maskRow = <Name extends TableName>(table: Name, row: Rows[Name] | undefined): Rows[Name] | undefined =>
      row === undefined ? undefined : this.#mask.maskRow(table, row);
    this.#draft.onWrite(({ table, id, before, after }) => {
      listener({ table, id, before: maskRow(table, before), after: maskRow(table, after) } as Write); // TypeScript cannot infer that the rows match the table.
    });
  }
}
