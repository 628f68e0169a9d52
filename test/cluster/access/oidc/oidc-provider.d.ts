/** The package has no type declarations. These are the members that the tests use. */
declare module "oidc-provider" {
  type Request = import("node:http").IncomingMessage;
  type Response = import("node:http").ServerResponse;

  export class Provider {
    readonly Grant: new (
      owner: object,
    ) => { addOIDCScope(scope: string): void; save(): Promise<string> };
    constructor(issuer: string, configuration: object);
    callback(): (request: Request, response: Response) => Promise<void>;
    interactionDetails(request: Request, response: Response): Promise<{ params: { client_id: string; scope: string } }>;
    interactionFinished(request: Request, response: Response, result: object): Promise<void>;
  }
}
