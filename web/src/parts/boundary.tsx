import { Component, type ReactNode, Suspense } from "react";
import { messageOf } from "../data/api.ts";
import { Waiting } from "./common.tsx";

/** Stands in for parts that are still being loaded, or cannot be: after an upgrade their files have other names. */
export class Boundary extends Component<{ readonly children: ReactNode }, { readonly error: string }> {
  override state = { error: "" };

  static getDerivedStateFromError(error: unknown): { readonly error: string } {
    return { error: messageOf(error) };
  }

  override render(): ReactNode {
    if (this.state.error === "") return <Suspense fallback={<Waiting />}>{this.props.children}</Suspense>;
    return (
      <p className="error" role="alert">
        This cannot be shown: {this.state.error}{" "}
        <button type="button" onClick={() => location.reload()}>
          Reload
        </button>
      </p>
    );
  }
}
