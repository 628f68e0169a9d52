import { type FormEvent, type ReactNode, useState } from "react";
import { callApi } from "../data/api.ts";
import { describeError } from "../data/error-text.ts";
import { useClusterSelector } from "../data/live.ts";
import { getAuthHeaders, isWellFormedToken, signIn } from "../data/session.ts";
import { SingleSignOn } from "./single-sign-on.tsx";

/** Whether the page is served by `skein dashboard`, which uses local HTTP and signs users in with a one-time link. */
const isLocal = location.protocol === "http:";

/** The sign-in form for browsers without a client certificate. Users enter a token issued by an admin. */
export function SignInPage(): ReactNode {
  const [error, setError] = useState("");
  // The managers reveal the name only after the sign-in, so it is known only if this tab was signed in before.
  const clusterName = useClusterSelector(({ name }) => name);
  const submit = async (event: FormEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault();
    const token = String(new FormData(event.currentTarget).get("token")).trim();
    if (!isWellFormedToken(token)) return setError("Invalid token: paste it without quotes or other characters.");
    try {
      // The token is stored only if it works, because every tab of this browser switches to the stored token.
      await callApi("/skein/v1/access/whoami", { headers: { authorization: `Bearer ${token}` }, retryTimeoutMs: 0 });
      signIn(token);
      location.reload();
    } catch (reason) {
      setError(describeError(reason));
    }
  };
  return (
    <main id="main" className="card sign-in">
      <title>Sign in · Skein</title>
      <h1>
        <img src="/icon.svg" alt="" width="32" height="32" /> Skein
      </h1>
      {!isLocal && <p className="soft">Sign in to {clusterName === "" ? location.host : clusterName}.</p>}
      {!isLocal && "authorization" in getAuthHeaders() && (
        <p className="error warning" role="status">
          You were signed out, because your access has expired or was revoked.
        </p>
      )}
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
