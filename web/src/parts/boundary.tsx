import { Component, type ReactNode, Suspense } from "react";
import { messageOf } from "../data/api.ts";
import { Waiting } from "./common.tsx";

/**
 * A loading and error boundary for lazy components. Loading can fail after an upgrade, because chunk file names change.
 */
export class Boundary extends Component<{ readonly children: ReactNode }, { readonly error: string }> {
  override state = { error: "" };

  static getDerivedStateFromError(error: unknown): { readonly error: string } {
    return { error: messageOf(error) };
  }

  override render(): ReactNode {
    if (this.state.error === "") return <Suspense fallback={<Waiting />}>{this.props.children}</Suspense>;
    return (
      <p className="error" role="alert">
        Failed to display this section: {this.state.error}{" "}
        <button type="button" onClick={() => location.reload()}>
          Reload
        </button>
      </p>
    );
  }
}
