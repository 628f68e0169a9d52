import { Component, type ReactNode, Suspense } from "react";
import { getErrorMessage } from "../data/api.ts";
import { LoadingOrError } from "./common.tsx";

/**
 * A loading and error boundary for lazy components. Loading can fail after an upgrade, because chunk file names change.
 */
export class LazyBoundary extends Component<{ readonly children: ReactNode }, { readonly error: string }> {
  override state = { error: "" };

  static getDerivedStateFromError(error: unknown): { readonly error: string } {
    return { error: getErrorMessage(error) };
  }

  override render(): ReactNode {
    if (this.state.error === "") return <Suspense fallback={<LoadingOrError />}>{this.props.children}</Suspense>;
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
