import { planWrite } from '../../../../src/api/graphql/models/writes/planned-write.ts';
import { newRecordId } from '../../../../src/api/graphql/models/writes/record-id.ts';
import type { Model } from '../../../../src/data/models/model.ts';
import type { Caller, TransactionWrite } from '../../../../src/data/service/store.ts';
import { connect } from '../../../graphql/models/push/support.ts';
import { compile } from '../../../graphql/models/support.ts';
import { maxSeats, type RecordWrite } from '../../checkers/user-writes.ts';
import type { Gateway } from '../../world/gateway.ts';

export const keyspace = 'Post';

function schemaWith({ id = '@generated', isShared = '@immutable' }): string {
  return `type Post @model
    @allow(to: [CREATE], when: "has(auth.sub)")
    @allow(to: [READ], when: "auth.sub != 'cyd'")
    @allow(to: [READ, UPDATE, DELETE], when: "value.authorId == auth.sub")
    @allow(to: [UPDATE], when: "auth.sub == 'editor' && value.isOpen")
    @allow(to: [UPDATE], when: "auth.sub == 'moderator' && value.isShared") {
    id: ID! ${id}
    authorId: ID! @createdBy
    topic: String! @immutable
    createdAt: DateTime! @createdAt
    updatedAt: DateTime! @updatedAt
    title: String!
    isOpen: Boolean!
    isShared: Boolean! ${isShared}
    marks: [Int!]! @set
    likes: Int! @counter
    seats: Int! @counter(min: 0, max: ${maxSeats})
  }`;
}

/** The schemas that a run pushes. It ends with `strict`. */
export const schemas = {
  strict: schemaWith({}),
  mutable: schemaWith({ isShared: '' }),
  chosenIds: schemaWith({ id: '' }),
} as const;

const models = new Map<string, Model>();
const connections = new WeakMap<Gateway, ReturnType<typeof connect>>();

/** Returns a gateway's schema API, and starts its background work if the gateway is new. */
export function apiOf(gateway: Gateway): ReturnType<typeof connect> {
  if (!connections.has(gateway)) {
    // Preparing stored records first waits this long for older writes.
    Object.assign(gateway.assembled.timeouts, { requestMaxMs: 1_000 });
    connections.set(gateway, connect(gateway.assembled));
    connections.get(gateway)!.schemas.startFinishing();
  }
  return connections.get(gateway)!;
}

/** Returns the model as this gateway knows it, which may be from before a push. A new gateway may know none yet. */
export async function modelAt(gateway: Gateway, timeoutMs: number): Promise<Model | undefined> {
  const deadlineMs = gateway.process.clock.monotonicMs() + timeoutMs;
  const { sdl } = (await apiOf(gateway).schemas.find('t', deadlineMs)) ?? {};
  if (sdl === undefined) return undefined;
  if (!models.has(sdl)) models.set(sdl, compile(sdl).models[0]);
  return models.get(sdl);
}

export function callerOf(sub: string | undefined): Caller {
  return sub === undefined
    ? { tenant: 't', role: 'WRITER' }
    : { tenant: 't', role: 'USER', claims: { sub } };
}

export interface Mutation {
  readonly action: RecordWrite['action'];
  readonly user: string | undefined;
  readonly id?: string | undefined;
  readonly input?: object | undefined;
  readonly idempotencyKey?: string | undefined;
  readonly ttlSeconds?: number | undefined;
}

/** Translates a typed mutation to the store's write, as its resolver does. */
export function plan(gateway: Gateway, model: Model, mutation: Mutation): TransactionWrite {
  const { action, user, idempotencyKey } = mutation;
  const context = { ...gateway.assembled.deps, principal: callerOf(user) };
  const generateId = (creation) =>
    newRecordId(context, { ...creation, shape: model.shape, idempotencyKey });
  return { ...planWrite({ name: action, model, action }, mutation, generateId), idempotencyKey };
}
