import { type ReactNode, useState } from "react";
import { useLocation } from "wouter";
import type { NetworkCreateResponse } from "../../../../../model/api/responses.ts";
import { stackLabel } from "../../../../../model/labels/affinity.ts";
import { isSubnet } from "../../../../../model/parse/network-spec.ts";
import { callApi } from "../../data/api.ts";
import { getResourcePath } from "../../data/navigation.ts";
import { ActionDialog } from "../action.tsx";
import { quoteShellArgument } from "../format.ts";
import { CheckboxField, TextField } from "../ui/form.tsx";
import { useIdentity } from "./identity-fields.tsx";
import { formatLabelFlags, LabelFields, type LabelRow, toLabels } from "./label-fields.tsx";

export function CreateNetworkDialog({ onClose }: { readonly onClose: () => void }): ReactNode {
  const [, navigate] = useLocation();
  const stackHint =
    "The network is removed with the stack. A deploy that removes unused services also removes an unused network.";
  const { name, stack, fields } = useIdentity("network", stackHint);
  const [subnetInput, setSubnet] = useState("");
  const [Attachable, setAttachable] = useState(false);
  const [Internal, setInternal] = useState(false);
  const [isEncrypted, setEncrypted] = useState(false);
  const [rows, setRows] = useState<readonly LabelRow[]>([]);
  const subnet = subnetInput.trim();
  const Labels = { ...toLabels(rows), ...(stack !== "" && { [stackLabel]: stack }) };
  const command = [
    "skein network create",
    subnet !== "" && `--subnet ${quoteShellArgument(subnet)}`,
    Attachable && "--attachable",
    Internal && "--internal",
    isEncrypted && "--opt encrypted",
    ...formatLabelFlags(Labels),
    quoteShellArgument(name || "NAME"),
  ];
  const run = async (signal: AbortSignal): Promise<void> => {
    const IPAM = { Driver: "default", Config: subnet === "" ? [] : [{ Subnet: subnet }] };
    const Options = isEncrypted ? { encrypted: "" } : {};
    const body = { Name: name, Driver: "overlay", IPAM, Attachable, Internal, Options, Labels };
    const { Id } = await callApi<NetworkCreateResponse>("/networks/create", { method: "POST", body, signal });
    navigate(getResourcePath("network", { id: Id, name }));
  };
  const isWellFormed = subnet === "" || isSubnet(subnet);
  return (
    <ActionDialog
      label="Create network"
      description="Services on the same overlay network can reach each other by name, across all nodes."
      command={command.filter(Boolean).join(" ")}
      {...{ run, onClose }}
    >
      {fields}
      <TextField
        rejects={/subnet \d|Pool overlaps|CIDR/i}
        label="Subnet"
        placeholder="Automatic"
        value={subnetInput}
        set={setSubnet}
        error={isWellFormed ? "" : "Enter an IPv4 subnet such as 10.9.0.0/24."}
      />
      <CheckboxField
        label="Attachable"
        hint="Standalone containers can attach to the network."
        value={Attachable}
        set={setAttachable}
      />
      <CheckboxField
        label="Internal"
        hint="The network provides no outbound access."
        value={Internal}
        set={setInternal}
      />
      <CheckboxField
        label="Encrypted"
        hint="WireGuard encrypts the traffic between nodes. This is always the case in an encrypted cluster."
        value={isEncrypted}
        set={setEncrypted}
      />
      <LabelFields rows={rows} set={setRows} reserved={{ [stackLabel]: "Stack" }} />
    </ActionDialog>
  );
}
