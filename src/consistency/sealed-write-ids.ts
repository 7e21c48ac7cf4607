import { acknowledgedName, statesOutcome } from '../causality/write-id.ts';
import { StoreError } from '../errors.ts';
import { extendStore } from './extend-store.ts';
import { openWriteId, sealWriteId } from './opaque.ts';
import type { Sealer } from './seal.ts';
import { stillUnknown } from './settler.ts';
import type {
  Caller,
  CompareAndSetAnswer,
  DeleteManyAnswer,
  ItemAnswer,
  KeyRef,
  Store,
  WriteAnswer,
  WriteRef,
} from './store.ts';

/**
 * The store as it is seen from outside: ids of writes leave it signed, bound to tenant, keyspace and
 * key, and come back so, or are refused.
 *
 * An id that was invented could be no harm by itself: nothing would be found under it. But a write that
 * is not there is fenced, and a fence is kept for good in the row of the key; so only what was
 * handed out is settled. This is the one place where ids cross: below it they are plain, and the
 * same on every replica. The id in a successful response is signed as acknowledged, and is never fenced.
 */
export function sealWriteIds(store: Store, sealer: Sealer): Store {
  const rules = createRules(store, sealer);
  return extendStore(store, {
    put: (caller, what, asked) => rules.writing(caller, what, () => store.put(caller, what, asked)),
    update: (caller, what, asked) =>
      rules.writing(caller, what, () => store.update(caller, what, asked)),
    delete: (caller, what, asked) =>
      rules.writing(caller, what, () => store.delete(caller, what, asked)),
    compareAndSet: (caller, what, asked) =>
      rules.writing(caller, what, () => store.compareAndSet(caller, what, asked)),
    async putMany(caller, what, asked) {
      const { results, session } = await store.putMany(caller, what, asked);
      const named = results.map((item) => rules.item(caller, what.keyspace, item));
      return { results: await Promise.all(named), session };
    },
    async deleteMany(caller, what, asked) {
      const answer = await store.deleteMany(caller, what, asked);
      return withFailed(answer, (one) => rules.item(caller, what.keyspace, one));
    },
    async deleteRange(caller, what, asked) {
      const answer = await store.deleteRange(caller, what, asked);
      return withFailed(answer, (one) => rules.item(caller, what.keyspace, one));
    },
    resolveWrite: (caller, what, asked) =>
      rules.settling(caller, what, (plain) => store.resolveWrite(caller, plain, asked)),
    awaitReplication: (caller, what, asked) =>
      rules.settling(caller, what, (plain) =>
        store.awaitReplication(caller, { ...what, ...plain }, asked),
      ),
  });
}

async function withFailed<T extends DeleteManyAnswer>(
  answer: T,
  name: (one: ItemAnswer) => Promise<ItemAnswer>,
): Promise<T> {
  return { ...answer, failed: await Promise.all(answer.failed.map(name)) };
}

type Answered = WriteAnswer | CompareAndSetAnswer;

/** Its id is signed only when it is read. Of a class: an accessor of one object makes all of that object slow. */
class SealedAnswer {
  readonly entry: Answered['entry'];
  readonly receipt: Answered['receipt'];
  readonly applied: boolean;
  readonly overwritten: number;
  readonly #plain: Answered;
  readonly #sealer: Sealer;

  constructor(sealer: Sealer, plain: Answered) {
    this.entry = plain.entry;
    this.receipt = plain.receipt;
    this.applied = !('applied' in plain) || plain.applied;
    this.overwritten = 'overwritten' in plain ? plain.overwritten : 0;
    this.#plain = plain;
    this.#sealer = sealer;
  }

  get session(): string {
    return this.#plain.session;
  }

  get writeId(): string | undefined {
    const { writeId } = this.#plain;
    return writeId && sealWriteId(this.#sealer, this.entry, acknowledgedName(writeId));
  }
}

function sealed<T extends Answered>(sealer: Sealer, answer: T): T {
  const withId: CompareAndSetAnswer = new SealedAnswer(sealer, answer);
  return withId as T;
}

function createRules(store: Store, sealer: Sealer) {
  /** Without the keyspace it could not be opened again: then it is left out. */
  async function sealedFor(
    caller: Caller,
    at: KeyRef,
    writeId: string,
  ): Promise<string | undefined> {
    const keyspace = await store.keyspace(caller, at.keyspace).catch(() => undefined);
    return keyspace && sealWriteId(sealer, { keyspace, key: at.key }, writeId);
  }

  async function sealedFailure(caller: Caller, at: KeyRef, error: unknown): Promise<unknown> {
    if (!(error instanceof StoreError)) return error;
    const { writeId, ...details } = error.details;
    if (typeof writeId !== 'string') return error;
    const named = await sealedFor(caller, at, writeId);
    const shown = named === undefined ? details : { ...details, writeId: named };
    return new StoreError(error.code, error.message, shown);
  }

  async function item(caller: Caller, keyspace: string, one: ItemAnswer): Promise<ItemAnswer> {
    if ('answer' in one) return { ...one, answer: sealed(sealer, one.answer) };
    const { writeId, ...rest } = one;
    if (writeId === undefined) return one;
    const named = await sealedFor(caller, { keyspace, key: one.key }, writeId);
    return named === undefined ? rest : { ...rest, writeId: named };
  }

  return {
    async writing<T extends Answered>(
      caller: Caller,
      at: KeyRef,
      work: () => Promise<T>,
    ): Promise<T> {
      try {
        return sealed(sealer, await work());
      } catch (error) {
        throw await sealedFailure(caller, at, error);
      }
    },

    item,

    async settling<T>(
      caller: Caller,
      what: WriteRef,
      work: (plain: WriteRef) => Promise<T>,
    ): Promise<T> {
      const { keyspace: name, key } = what;
      const keyspace = await store.keyspace(caller, name).catch((error: unknown) => {
        throw stillUnknown(error, what.writeId);
      });
      // The store says in its own words that there is none.
      if (!keyspace) return work(what);
      const writeId = openWriteId(sealer, { keyspace, key }, what.writeId);
      try {
        return await work({ ...what, writeId, mayBeAcknowledged: !statesOutcome(writeId) });
      } catch (error) {
        throw await sealedFailure(caller, what, error);
      }
    },
  };
}
