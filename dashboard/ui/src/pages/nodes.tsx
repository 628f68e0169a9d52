import type { ReactNode } from "react";
import { Heading } from "../components/common.tsx";
import { NodeCards } from "../components/node/node-cards.tsx";

export function NodesPage(): ReactNode {
  return (
    <>
      <Heading>Nodes</Heading>
      <NodeCards />
    </>
  );
}
