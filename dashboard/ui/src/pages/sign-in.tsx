import { type FormEvent, type ReactNode, useState } from "react";
import { callApi } from "../data/api.ts";
import { signIn } from "../data/session.ts";
import { SingleSignOn } from "./single-sign-on.tsx";

/** Whether the page is served by `skein dashboard`, which uses local HTTP and signs users in with a one-time link. */
const isLocal = location.protocol === "http:";

/** The sign-in form for browsers without a client certificate. Users enter a token issued by an admin. */
export function SignInPage(): ReactNode {
  const [error, setError] = useState("");
  const submit = async (event: FormEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault();
    const token = String(new FormData(event.currentTarget).get("token")).trim();
    // A stored token that is no valid header value would make every request fail, even after a reload.
    if (!/^[!-~]+$/.test(token)) return setError("Invalid token: paste it without quotes or other characters.");
    signIn(token);
    await callApi("/skein/v1/access/whoami").then(
      () => location.reload(),
      (reason: unknown) => setError(reason instanceof Error ? reason.message : String(reason)),
    );
  };
  return (
    <main id="main" className="card sign-in">
      <title>Sign in · Skein</title>
      <h1>
        <img src="/icon.svg" alt="" width="32" height="32" /> Skein
      </h1>
      {!isLocal && <SingleSignOn />}
      {isLocal ? (
        <p>
          A dashboard link works only in the first browser that opens it. Run <code>skein dashboard</code> to get a new
          link. In the demo lab, run <code>npm run lab -- links</code> instead.
        </p>
      ) : (
        <form className="fields" onSubmit={(event) => void submit(event)}>
          <label className="field">
            <span>Access token</span>
            <input name="token" type="password" autoComplete="current-password" required />
          </label>
          <button type="submit" className="primary">
            Sign in
          </button>
          {error !== "" && (
            <p className="error" role="alert">
              {error}
            </p>
          )}
          <p className="soft">
            <code>skein access grant NAME --role view --token</code> creates a token.
          </p>
        </form>
      )}
    </main>
  );
}
