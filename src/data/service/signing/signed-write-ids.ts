import { acknowledgedName, statesOutcome } from '../../../replication/causality/write-id.ts';
import { StoreError } from '../../../base/errors.ts';
import { toStore } from '../store-layer.ts';
import type {
  BatchItemResult,
  Caller,
  CompareAndSetResult,
  KeyRef,
  ResultOf,
  Store,
  StoreLayer,
  StoreWriteResult,
  TransactResult,
  WriteRequest,
} from '../store.ts';
import { withUnknownOutcome } from '../write/write-resolver.ts';
import { signWriteId, verifyWriteId } from './signed-values.ts';
import type { Signer } from './signer.ts';

/**
 * Wraps a store so that outgoing write IDs are signed and bound to their tenant, keyspace and key, and incoming ones
 * are verified. The layers below see only unsigned IDs.
 *
 * Resolving a write that cannot be found fences it, and a fence stays in the key's row permanently. Signing ensures
 * that only IDs that were really issued can create one. The ID in a successful response is marked as acknowledged and
 * is never fenced.
 */
export function withSignedWriteIds(store: StoreLayer, signer: Signer): Store {
  /** Leaves the ID out if the keyspace cannot be found, because the ID is bound to its storage name. */
  async function signFailure(caller: Caller, { keyspace: name, key }: KeyRef, writeId: string) {
    const keyspace = await store.keyspace(caller, name).catch(() => undefined);
    return keyspace && { writeId: signWriteId(signer, { keyspace, key }, writeId) };
  }

  async function signError(caller: Caller, target: KeyRef | undefined, error: unknown) {
    if (!target || !(error instanceof StoreError)) return error;
    const { writeId, ...details } = error.details;
    if (typeof writeId !== 'string') return error;
    const signed = await signFailure(caller, target, writeId);
    // `resolveWrite` needs the key too, which the client does not know if the gateway generated it.
    const { keyspace, key } = target;
    return new StoreError(error.code, error.phrase, { ...details, keyspace, key, ...signed });
  }

  async function signBatch(caller: Caller, keyspace: string, batch: BatchResult) {
    const sign = async (item: BatchItemResult): Promise<BatchItemResult> => {
      if ('result' in item) return { ...item, result: signResponse(signer, item.result) };
      const { writeId, ...rest } = item;
      if (writeId === undefined) return item;
      return { ...rest, ...(await signFailure(caller, { keyspace, key: item.key }, writeId)) };
    };
    if (!('results' in batch))
      return { ...batch, failed: await Promise.all(batch.failed.map(sign)) };
    const { session, isUntracked } = batch;
    return { results: await Promise.all(batch.results.map(sign)), session, isUntracked };
  }

  function signResult(caller: Caller, request: WriteRequest, result: ResultOf<WriteRequest>) {
    if ('entry' in result) return signResponse(signer, result);
    if ('entries' in result) return signTransaction(signer, result);
    return 'keyspace' in request ? signBatch(caller, request.keyspace, result) : result;
  }

  return toStore({
    ...store,
    async write(call, request) {
      let result: ResultOf<typeof request>;
      try {
        result = await store.write(call, request);
      } catch (error) {
        throw await signError(call.caller, keyOfWriteId(request), error);
      }
      return signResult(call.caller, request, result);
    },
    async resolve(call, request) {
      const { keyspace: name, key } = request;
      const keyspace = await store.keyspace(call.caller, name).catch((error: unknown) => {
        throw withUnknownOutcome(error, request.writeId);
      });
      // Let the inner store report the missing keyspace.
      if (!keyspace) return store.resolve(call, request);
      const writeId = verifyWriteId(signer, { keyspace, key }, request.writeId);
      const mayBeAcknowledged = !statesOutcome(writeId);
      try {
        return await store.resolve<typeof request>(call, {
          ...request,
          writeId,
          mayBeAcknowledged,
        });
      } catch (error) {
        throw await signError(call.caller, request, error);
      }
    },
  });
}

/** A transaction's write ID is bound to the key of its first write. A batch has an ID for each item instead. */
function keyOfWriteId(request: WriteRequest): KeyRef | undefined {
  if (request.kind === 'transact') return request.writes[0];
  return 'key' in request ? request : undefined;
}

type BatchResult = ResultOf<{ kind: 'putMany' | 'deleteMany' | 'deleteRange' }>;
type WriteResponse = StoreWriteResult | CompareAndSetResult;

/** Signs its write ID lazily. A class, because a getter on an object literal slows down every access to the object. */
class SignedWriteResponse {
  readonly entry: WriteResponse['entry'];
  readonly receipt: WriteResponse['receipt'];
  readonly applied: boolean;
  readonly overwritten: number;
  readonly #unsigned: WriteResponse;
  readonly #signer: Signer;

  constructor(signer: Signer, unsigned: WriteResponse) {
    this.entry = unsigned.entry;
    this.receipt = unsigned.receipt;
    this.applied = !('applied' in unsigned) || unsigned.applied;
    this.overwritten = 'overwritten' in unsigned ? unsigned.overwritten : 0;
    this.#unsigned = unsigned;
    this.#signer = signer;
  }

  get session(): string {
    return this.#unsigned.session;
  }

  get writeId(): string | undefined {
    const { writeId } = this.#unsigned;
    return writeId && signWriteId(this.#signer, this.entry, acknowledgedName(writeId));
  }
}

function signResponse<T extends WriteResponse>(signer: Signer, result: T): T {
  const withId: CompareAndSetResult = new SignedWriteResponse(signer, result);
  return withId as T;
}

function signTransaction(signer: Signer, result: TransactResult): TransactResult {
  const { writeId, entries } = result;
  if (writeId === undefined || !entries[0]) return result;
  const signedId = signWriteId(signer, entries[0], acknowledgedName(writeId));
  return { ...result, session: result.session, writeId: signedId };
}
