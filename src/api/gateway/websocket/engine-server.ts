import { makeServer, type SubscribePayload } from 'graphql-ws';
import { StoreError } from '../../../base/errors.ts';
import type { Authenticator } from '../../../security/tenancy/authenticate.ts';
import type { CredentialWatch } from '../credential-watch.ts';
import { closeReasons } from './close-codes.ts';
import {
  connectionAuthorization,
  idInUseError,
  tooManyOperationsError,
  type Connection,
} from './operation.ts';
import { prepareOperation, type OperationDeps } from './prepare-operation.ts';
import type { Prepared, PreparedOperation } from './prepared.ts';

export interface SocketDeps extends OperationDeps {
  readonly authenticator: Authenticator;
  readonly watch: CredentialWatch;
  readonly limits: { readonly subscriptionsPerSocket: number };
}

/** The operation that `onSubscribe` passes to `execute` and `subscribe`. */
interface Pending {
  readonly prepared: PreparedOperation;
  readonly owner: Connection;
  readonly id: string;
  /** Ends the wait of a drain for the tenant's schema to load. */
  readonly onStart: () => void;
}

export type EngineServer = ReturnType<typeof createEngineServer>;

export function createEngineServer(deps: SocketDeps) {
  const { engine, limits } = deps;
  return makeServer<Record<string, unknown>, Connection>({
    schema: engine.schema,
    connectionInitWaitTimeout: 0, // replaced by `startInitTimeout`
    onConnect({ connectionParams, extra }) {
      extra.cancelInitTimeout();
      return authenticateConnection(extra, connectionParams, deps);
    },
    onSubscribe(connection, id, payload) {
      // Return errors so that they fail only this operation. If thrown, graphql-ws would close the socket.
      if (Object.keys(connection.subscriptions).length > limits.subscriptionsPerSocket) {
        return [engine.publicError(tooManyOperationsError(limits.subscriptionsPerSocket))];
      }
      const { extra: owner } = connection;
      if (owner.pendingIds.has(id)) return [engine.publicError(idInUseError())];
      // graphql-ws forgets an operation's id when the client completes it.
      const isClosed = (): boolean => owner.isClosed() || !(id in connection.subscriptions);
      return startOperation(
        { owner, id, payload },
        () => prepareOperation(connection, { payload, isClosed }, deps),
        deps,
      );
    },
    execute({ contextValue }) {
      const { prepared, owner, id, onStart } = contextValue as Pending;
      const execution = prepared.execute();
      owner.inFlight.add(execution);
      onStart();
      return execution.finally(() => {
        owner.inFlight.delete(execution);
        owner.pendingIds.delete(id);
      });
    },
    subscribe({ contextValue }) {
      const { prepared, owner, id, onStart } = contextValue as Pending;
      onStart();
      return prepared.subscribe().finally(() => owner.pendingIds.delete(id)) as never;
    },
    onNext: (...[{ extra }, , , , result]) => extra.splicer.wrap(result) as never,
    onError: (_connection, _id, _payload, errors) =>
      errors.map((error) => engine.publicError(error).toJSON()),
  });
}

/** Returns the arguments for `execute` or `subscribe`, or errors. The id is taken while the tenant's schema loads. */
function startOperation(
  { owner, id, payload }: { owner: Connection; id: string; payload: SubscribePayload },
  prepare: () => Prepared | Promise<Prepared>,
  { engine }: SocketDeps,
) {
  let onStart = (): void => undefined;
  const reject = (errors: readonly unknown[]) => {
    onStart();
    owner.pendingIds.delete(id);
    return errors.map((error) => engine.publicError(error));
  };
  const accept = (prepared: Prepared) => {
    if ('errors' in prepared) return reject(prepared.errors);
    const { document } = prepared;
    const contextValue: Pending = { prepared, owner, id, onStart };
    return { schema: engine.schema, document, operationName: payload.operationName, contextValue };
  };
  owner.pendingIds.add(id);
  try {
    const prepared = prepare();
    if (!(prepared instanceof Promise)) return accept(prepared);
    const loading = new Promise<void>((resolve) => {
      onStart = () => {
        owner.inFlight.delete(loading);
        resolve();
      };
    });
    owner.inFlight.add(loading);
    return prepared.then(accept, (error: unknown) => reject([error]));
  } catch (error) {
    return reject([error]);
  }
}

/**
 * Authenticates `connection_init`, and closes the socket later if the credential becomes invalid. Returning false makes
 * graphql-ws close the socket as forbidden.
 */
async function authenticateConnection(
  connection: Connection,
  params: Readonly<Record<string, unknown>> | undefined,
  { authenticator, watch, services }: SocketDeps,
): Promise<boolean> {
  try {
    const authorization = connectionAuthorization(params, connection.request);
    const principal = await authenticator.authenticate(authorization);
    connection.onClosed(await services.admission.open(principal, 'sockets'));
    connection.principal = principal;
    const unwatch = watch.add(principal, (error) => {
      // Reject any operation that arrives before the socket closes.
      connection.principal = undefined;
      closeWithError(connection, error);
    });
    connection.onClosed(unwatch);
    return true;
  } catch (error) {
    if (error instanceof StoreError) closeWithError(connection, error);
    else services.log.error({ err: error }, 'authentication failed');
    return false;
  }
}

function closeWithError({ close }: Connection, error: StoreError): void {
  close(
    error.code === 'UNAUTHENTICATED' ? closeReasons.forbidden : closeReasons.tryAgainLater,
    error,
  );
}
