import { type ReactNode, useEffect, useState } from "react";
import { loginPath } from "../../../../client/authorization.ts";
import { callApi } from "../data/api.ts";
import { describeError, toSentence } from "../data/error-text.ts";
import {
  callbackPath,
  finishSingleSignOn,
  type SignInChoice,
  type SignInFailure,
  startSingleSignOn,
} from "../data/single-sign-on.ts";

const toFailure = (error: unknown): SignInFailure => ({ message: describeError(error) });

/** Set if the provider has redirected to this page. The code is valid only once, so it is redeemed outside React. */
const callback = location.pathname === callbackPath ? finishSingleSignOn().catch(toFailure) : undefined;

/** The buttons for the OpenID Connect provider. Renders nothing if the cluster has no provider. */
export function SingleSignOn(): ReactNode {
  const [issuer, setIssuer] = useState<string>();
  const [failure, setFailure] = useState<SignInFailure>();
  useEffect(() => {
    // The token form must remain usable if this request fails.
    callApi(loginPath).then(
      ({ Issuer }) => setIssuer(Issuer),
      () => undefined,
    );
    void callback?.then(setFailure);
  }, []);
  if (issuer === undefined) return null;
  if (callback !== undefined && failure === undefined) return <p role="status">Signing in…</p>;
  const start = (choice: SignInChoice = {}): void =>
    void startSingleSignOn(choice).catch((error) => setFailure(toFailure(error)));
  const grants = failure?.Grants;
  return (
    <div className="fields">
      {grants === undefined ? (
        <button type="button" className="primary" onClick={() => start()}>
          Sign in with {new URL(issuer).hostname}
        </button>
      ) : (
        <p>Select the grant for this session.</p>
      )}
      {grants?.map((grant) => (
        <button key={grant} type="button" className="primary" onClick={() => start({ grant })}>
          {grant}
        </button>
      ))}
      {failure !== undefined && grants === undefined && (
        <>
          <p className="error" role="alert">
            {toSentence(failure.message)}
          </p>
          <button type="button" onClick={() => start({ switchesAccount: true })}>
            Use another account
          </button>
        </>
      )}
      <p className="soft">Or use an access token:</p>
    </div>
  );
}
