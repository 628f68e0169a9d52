import {
  Cable,
  ChevronDown,
  Cpu,
  Globe,
  HardDrive,
  HeartPulse,
  KeyRound,
  type LucideIcon,
  MapPin,
  Network,
  RefreshCw,
  RotateCcw,
  Tag,
  Terminal,
  Variable,
} from "lucide-react";
import type { ReactNode } from "react";
import { Badge } from "../components/common.tsx";
import { type Editor, Inputs, ListInputs } from "./inputs.tsx";
import { PasteEnvironment } from "./paste-environment.tsx";
import { describeValue } from "./spec/changes.ts";
import { type Field, isShown, listChangedFields } from "./spec/field.ts";
import { blankSpec, type Form, getRows, isListShown, toForm } from "./spec/form.ts";
import * as lists from "./spec/lists.ts";
import * as fields from "./spec/service-fields.ts";

interface Section {
  readonly title: string;
  readonly icon: LucideIcon;
  readonly description?: string;
  readonly lists?: readonly lists.List[];
  /** Each group starts a new line. */
  readonly groups?: readonly (readonly Field[])[];
}

const sectionsByHeading: Readonly<Record<string, readonly Section[]>> = {
  Container: [
    { title: "Environment", icon: Variable, lists: [lists.environment] },
    { title: "Command", icon: Terminal, groups: [fields.commandFields.slice(0, 2), fields.commandFields.slice(2)] },
    {
      title: "Mounts",
      icon: HardDrive,
      description: "Data outside a volume is lost when a task is replaced.",
      lists: [lists.mounts],
    },
    { title: "Secrets and configs", icon: KeyRound, lists: [lists.secrets, lists.configs] },
  ],
  Networking: [
    {
      title: "HTTP routes",
      icon: Globe,
      description: "A route exposes the service over HTTPS at a host name, without a published port.",
      lists: [lists.routes],
    },
    { title: "Ports", icon: Cable, lists: [lists.ports] },
    {
      title: "Networks",
      icon: Network,
      description: "Services on the same network reach each other by name.",
      lists: [lists.networks],
    },
  ],
  Deployment: [
    { title: "Resources", icon: Cpu, groups: [fields.resourceFields] },
    {
      title: "Placement",
      icon: MapPin,
      lists: [lists.constraints, lists.preferences],
      groups: [fields.placementFields],
    },
    {
      title: "Health check",
      icon: HeartPulse,
      groups: [fields.healthFields.slice(0, 2), fields.healthFields.slice(2)],
    },
    { title: "Restart policy", icon: RotateCcw, groups: [fields.restartFields] },
    {
      title: "Updates and rollbacks",
      icon: RefreshCw,
      groups: [fields.updateFields, fields.canaryFields, fields.rollbackFields],
    },
    {
      title: "Labels",
      icon: Tag,
      description: "Changing a container label replaces the tasks. Changing a service label does not.",
      lists: [lists.labels, lists.containerLabels],
    },
  ],
};

const defaults = toForm(blankSpec);

interface SectionsProps {
  readonly editor: Editor;
  /** The form without the user's edits. */
  readonly original: Form;
}

/** The optional settings, in sections that show a summary while they are collapsed. */
export function Sections(props: SectionsProps): ReactNode {
  return Object.entries(sectionsByHeading).map(([heading, sections]) => (
    <section key={heading} className="section-group" aria-label={heading}>
      <h2>{heading}</h2>
      <div>
        {sections.map((section) => (
          <CollapsibleSection key={section.title} section={section} {...props} />
        ))}
      </div>
    </section>
  ));
}

function CollapsibleSection({ section, editor, original }: SectionsProps & { readonly section: Section }): ReactNode {
  const { form, choices } = editor;
  const { title, icon: Icon, description } = section;
  const shownLists = (section.lists ?? []).filter((list) => isListShown(list, form.values));
  const groups = (section.groups ?? []).filter((group) => group.some((field) => isShown(field, form.values)));
  if (shownLists.length + groups.length === 0) return undefined;
  const shownFields = groups.flat().filter((field) => isShown(field, form.values));
  const isEdited =
    listChangedFields(shownFields, original.values, form.values).length > 0 ||
    shownLists.some((list) => JSON.stringify(getRows(form, list)) !== JSON.stringify(getRows(original, list)));
  const summary = [
    ...shownLists.flatMap((list) => getRows(form, list).map((row) => lists.getRowTitle(row.values, choices.catalog))),
    ...listChangedFields(shownFields, defaults.values, form.values).map(
      (field) => `${field.label}: ${describeValue(field, form.values)}`,
    ),
  ].filter((text) => text !== "");
  return (
    <details className="form-section">
      <summary>
        <Icon />
        <b>{title}</b>
        <span className="soft">{summary.join(", ") || (groups.length === 0 ? "None" : "Default")}</span>
        {isEdited && <Badge tone="busy">edited</Badge>}
        <ChevronDown />
      </summary>
      <div className="section-body">
        {description !== undefined && <p className="soft">{description}</p>}
        {shownLists.map((list) => (
          <ListInputs key={list.name} list={list} editor={editor} />
        ))}
        {shownLists.includes(lists.environment) && <PasteEnvironment editor={editor} />}
        {groups.map((group) => (
          <div key={group[0]?.name} className="field-grid">
            <Inputs fields={group} editor={editor} />
          </div>
        ))}
      </div>
    </details>
  );
}
