import type {
  Call,
  Caller,
  ConsistencyOptions,
  Data,
  Kind,
  OperationScope,
  Request,
  ResultOf,
  Shorthands,
  Store,
  StoreLayer,
} from './store.ts';

const methodOf: Readonly<Record<Kind, keyof Data>> = {
  get: 'read',
  getEach: 'read',
  getMany: 'read',
  snapshot: 'read',
  range: 'scan',
  find: 'scan',
  findEach: 'scan',
  count: 'scan',
  conflicts: 'scan',
  put: 'write',
  update: 'write',
  delete: 'write',
  compareAndSet: 'write',
  putMany: 'write',
  deleteMany: 'write',
  deleteRange: 'write',
  transact: 'write',
  resolveWrite: 'resolve',
  awaitReplication: 'resolve',
};

/** Adds the shorthands to a layer. They replace any that it copied from the layer below, which would bypass it. */
export function toStore(layer: StoreLayer): Store {
  const shorthands = Object.entries(methodOf).map(([kind, method]) => {
    const send = layer[method] as (call: Call, request: object) => Promise<unknown>;
    const shorthand = (
      caller: Caller,
      args: object,
      options: ConsistencyOptions,
      scope?: OperationScope,
    ) => send({ ...scope, caller, options }, { ...args, kind });
    return [kind, shorthand];
  });
  return { ...layer, ...(Object.fromEntries(shorthands) as Shorthands) };
}

export type Handler<R extends { readonly kind: Kind }> = (
  call: Call,
  request: R,
) => Promise<ResultOf<R>>;

/** A new kind of request does not compile until each such table handles it. */
export type Handlers = { readonly [K in Kind]: Handler<Request<K>> };

/** Implements `Data` for a layer whose work depends on the kind of request. */
export function toData(handlers: Handlers): Data {
  const send = <R extends Request>(call: Call, request: R): Promise<ResultOf<R>> =>
    (handlers[request.kind] as unknown as Handler<R>)(call, request);
  return { read: send, scan: send, write: send, resolve: send };
}
