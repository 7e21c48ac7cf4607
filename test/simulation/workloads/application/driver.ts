export interface Request {
  /** The `sub` of a signed-in user, or `server` for an ADMIN's key. */
  readonly user: string;
  /** The index of the gateway. */
  readonly gateway: number;
  readonly document: string;
  readonly variables: object;
  /** The request's `extensions.quorate`. Only the simulator sends it. */
  readonly extension?: object;
}

export interface ResponseError {
  readonly message: string;
  readonly extensions: { readonly code: string; readonly outcome?: string };
}

/** A GraphQL response. The root field of every document has the alias `result`. */
export interface Response {
  readonly data?: { readonly result } | null;
  readonly errors?: readonly ResponseError[];
}

export const connectionLost: Response = {
  errors: [{ message: 'no response', extensions: { code: 'CONNECTION_LOST', outcome: 'UNKNOWN' } }],
};

/** Connects the application to a cluster: simulated or, in the soak test, real. */
export interface Driver {
  readonly gateways: number;
  /** Resolves to `connectionLost` if no response arrives. */
  send(request: Request): Promise<Response>;
  /** Returns a function that ends the subscription. */
  subscribe(request: Request, onEvent: (event: Response) => void): () => void;
  /** See `History.tick`. */
  tick(): number;
  sleep(delayMs: number): Promise<void>;
  /** Counts an operation. Returns false once the run is over. */
  admit(): boolean;
  newId(): number;
  /** Reports a failure that no fault explains. */
  report(problem: string): void;
}
