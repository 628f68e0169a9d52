import { type ReactNode, useId } from "react";
import { getRegistry } from "../../../../model/service/registry-auth.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { shortenDigests } from "../components/format.ts";
import { CheckboxField, SelectField, TextField } from "../components/ui/form.tsx";
import { Card } from "../components/ui/layout.tsx";
import { useClusterSelector } from "../data/live.ts";
import { type Editor, Inputs } from "./inputs.tsx";
import { blankSpec, createRow, type Form, getRows, isAutoscaled, withRows, withValues } from "./spec/form.ts";
import { type NamedObject, networks } from "./spec/lists.ts";
import { getFullName, imageField, modeField, nameField, scaleFields } from "./spec/service-fields.ts";
import type { ImageOptions } from "./submit.ts";

interface BasicsProps {
  readonly base: ServiceSpec;
  readonly editor: Editor;
  readonly imageOptions: ImageOptions;
  readonly setImageOptions: (options: ImageOptions) => void;
}

/** The settings that every service needs: its name, image and number of tasks. */
export function Basics({ base, editor, imageOptions, setImageOptions }: BasicsProps): ReactNode {
  const { form } = editor;
  const isNew = base === blankSpec;
  const { name = "", image = "" } = form.values;
  const { Image: stored } = base.TaskTemplate.ContainerSpec;
  const isSameTag = !isNew && image === imageField.read(base) && !image.includes("@");
  const digest = /@.*/.exec(shortenDigests(stored))?.[0].slice(1);
  const pinHint = digest === undefined ? "Not pinned to a digest" : `Pinned to digest ${digest}`;
  const fullName = getFullName(form.values);
  const nameHint = name.trim() === "" || fullName === name.trim() ? {} : { hint: `The full name is ${fullName}.` };
  const isLocked = isAutoscaled(base, form);
  const update = (part: Partial<ImageOptions>): void => setImageOptions({ ...imageOptions, ...part });
  return (
    <Card className="service-basics">
      {isNew && (
        <div className="field-grid halves">
          <Inputs fields={[{ ...nameField, ...nameHint }]} editor={editor} />
          <StackInput editor={editor} />
        </div>
      )}
      <Inputs fields={[{ ...imageField, ...(isSameTag && { hint: pinHint }) }]} editor={editor} />
      {isSameTag && (
        <CheckboxField
          label="Pull the latest digest of this tag"
          value={imageOptions.pullsLatest}
          set={(pullsLatest) => update({ pullsLatest })}
        />
      )}
      <div className="field-grid halves">
        {isNew && <Inputs fields={[modeField]} editor={editor} />}
        {isLocked ? (
          <TextField
            label="Replicas"
            hint="The autoscaler sets this number. Change the autoscaling range under Resources."
            disabled
            value={String(base.Mode.Replicated?.Replicas)}
            set={() => undefined}
          />
        ) : (
          <Inputs fields={scaleFields} editor={editor} />
        )}
      </div>
      <details className="more-options">
        <summary>Registry credentials</summary>
        <p className="soft">
          For a private image on {getRegistry(image.trim())}. The cluster stores the credentials with the service.
          {!isNew && " Leave the fields empty to keep the stored credentials, which work only for the same registry."}
        </p>
        <div className="field-grid halves">
          <TextField label="Username" value={imageOptions.username} set={(username) => update({ username })} />
          <TextField
            label="Password or token"
            type="password"
            autoComplete="new-password"
            value={imageOptions.password}
            set={(password) => update({ password })}
            error={imageOptions.username !== "" && imageOptions.password === "" ? "Enter the password or token." : ""}
          />
        </div>
      </details>
    </Card>
  );
}

function StackInput({ editor: { form, setForm, errors, choices } }: { readonly editor: Editor }): ReactNode {
  const allowedStacks = useClusterSelector(({ caller }) => caller?.stacks);
  const services = useClusterSelector(({ tables }) => tables.service);
  const listId = useId();
  const input = {
    label: "Stack",
    value: form.values["stack"] ?? "",
    set: (stack: string) => setForm(withStack(form, stack, choices.attachableNetworks)),
    error: errors["stack"],
  };
  if (allowedStacks !== undefined) return <SelectField {...input} options={allowedStacks} />;
  const stacks = new Set([...services.values()].map(({ stack }) => stack).filter((stack) => stack !== ""));
  return (
    <>
      <TextField {...input} placeholder="None" list={listId} />
      <datalist id={listId}>
        {[...stacks].sort().map((stack) => (
          <option key={stack} value={stack} />
        ))}
      </datalist>
    </>
  );
}

const defaultNetworkRow = "default-network";

/** Selects a stack. As in a compose file, the service joins the stack's default network unless it has other networks. */
export function withStack(form: Form, stack: string, available: readonly NamedObject[]): Form {
  const selectedNetworks = getRows(form, networks).filter(({ id }) => id !== defaultNetworkRow);
  const network = available.find(({ name }) => name === `${stack}_default`);
  const rows =
    network === undefined || selectedNetworks.length > 0
      ? selectedNetworks
      : [{ ...createRow(networks, { network: network.id }), id: defaultNetworkRow }];
  return withRows(withValues(form, { stack }), networks, rows);
}
