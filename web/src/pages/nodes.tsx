import type { ReactNode } from "react";
import { Heading } from "../parts/common.tsx";
import { NodeCards } from "../parts/node-cards.tsx";

export function NodesPage(): ReactNode {
  return (
    <>
      <Heading>Nodes</Heading>
      <NodeCards />
    </>
  );
}
