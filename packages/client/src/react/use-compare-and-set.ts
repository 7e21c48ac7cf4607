import type { ErrorLike } from '@apollo/client';
import { useMemo } from 'react';
import { writeDirectly } from '../keys/direct-write.ts';
import { sameJson } from '../sync/json.ts';
import type { WriteOptions } from '../keys/pending-write.ts';
import { expiryOf } from '../keys/plan-write.ts';
import { useScopedState, type Done } from './use-outcome.ts';
import { useKey } from './use-store.ts';

type ExpiryOptions = Omit<WriteOptions, 'consistency'>;

export interface CompareAndSetEntry<Value> {
  /** The value. Undefined while loading and if the key does not exist. */
  readonly value: Value | undefined;
  /**
   * Writes `next`, or deletes the key if `next` is null, provided that the key still has the rendered value. Of several
   * concurrent callers, one succeeds; the others resolve to false and receive the winner's value.
   *
   * The write is not queued offline. A double click writes once: while a call is in flight, another call that would
   * replace the same value resolves to false.
   */
  readonly compareAndSet: (next: Value | null, options?: ExpiryOptions) => Done;
  /** Whether a call is in flight. */
  readonly isPending: boolean;
  /** Whether the last call failed because the key had changed. */
  readonly wasRefused: boolean;
  readonly loading: boolean;
  readonly error: ErrorLike | undefined;
  /** Reads the key again. */
  readonly refetch: () => Done;
}

/** @deprecated Use `CompareAndSetEntry`. */
export type Claim<Value> = CompareAndSetEntry<Value>;

/** Subscribes to a key that only one writer at a time may change, such as a seat, a username or a lock. */
export function useCompareAndSet<Value = unknown>(
  keyspace: string,
  key: string,
): CompareAndSetEntry<Value> {
  const { store, query, view, rendered, track, status } = useKey(keyspace, key);
  const [phase, setPhase] = useScopedState<'pending' | 'rejected'>(query);
  const compareAndSet = useMemo(() => {
    /** The latest call, until its response arrives. The subscription may show its value before that. */
    let inFlight: { readonly replaces: unknown } | undefined;
    let written: { value: unknown } | undefined;
    const stateSeen = () => {
      // React may not have rendered this hook's previous write yet.
      const latest = store.keys.get({ keyspace, key }).confirmed?.current;
      const isOwn = written && latest && sameJson(latest.value, written.value);
      return isOwn ? latest : rendered.view.basis;
    };
    return async (value: Value | null, options: ExpiryOptions = {}): Done => {
      const seen = stateSeen();
      const call = { replaces: seen?.value ?? null };
      if (inFlight && sameJson(inFlight.replaces, call.replaces)) return false;
      inFlight = call;
      setPhase('pending');
      const expect = seen?.exists ? { context: seen.context } : { absent: true };
      const variables = { expect, value, ...expiryOf(options) };
      const outcome = { applied: false };
      const succeeded = await track(async () => {
        const request = { mutation: 'compareAndSet', variables } as const;
        const response = await writeDirectly(store, { keyspace, key }, request);
        outcome.applied = response.applied === true;
        written = outcome.applied ? { value } : undefined;
      });
      if (inFlight === call) {
        inFlight = undefined;
        setPhase(succeeded && !outcome.applied ? 'rejected' : undefined);
      }
      return outcome.applied;
    };
  }, [store, keyspace, key, rendered, track, setPhase]);
  return {
    value: view.value as Value | undefined,
    compareAndSet,
    isPending: phase === 'pending',
    wasRefused: phase === 'rejected',
    ...status,
  };
}
