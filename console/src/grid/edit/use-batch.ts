import { useState } from 'preact/hooks';
import { isUncertain, pinRequest, RequestError } from '../../api/client.ts';
import { useAction } from '../../api/use-action.ts';
import { randomKey } from '../../data/key-writer.ts';
import { writeLevelOf, type Source } from '../source.ts';
import { batchMutation, type BatchModel } from './record-mutation.ts';

export interface BatchProps {
  readonly source: Source;
  readonly model: BatchModel;
  readonly keys: readonly string[];
  /** Called after each attempt, with all rows that have been written so far. */
  readonly onWritten: (keys: readonly string[]) => void;
  readonly onClose: () => void;
}

/**
 * Updates or deletes rows in one request. Another attempt sends only the rows that have failed. While a row's outcome
 * is unknown, it repeats the input and the idempotency key, so that the row changes once.
 */
export function useBatch({ source, model, keys, onWritten, onClose }: BatchProps) {
  const [request] = useState(() => pinRequest());
  const [failures, setFailures] = useState<ReadonlyMap<string, RequestError>>();
  const [last, setLast] = useState<{ input: string | null; idempotencyKey: string }>();
  const ids = failures ? [...failures.keys()] : keys;
  const uncertain = new Map([...(failures ?? [])].filter(([, error]) => isUncertain(error)));
  const { run, isRunning } = useAction('write the rows', async (input: string | null) => {
    const attempt = last && uncertain.size > 0 ? last : { input, idempotencyKey: randomKey() };
    setLast(attempt);
    const { document, variables } = batchMutation(model, ids, attempt.input);
    const options = {
      consistency: writeLevelOf(source.keyspace),
      idempotencyKey: attempt.idempotencyKey,
    };
    const errors = await request(document, { ...variables, ...options }).then(
      ({ record }) =>
        record.results.map(
          ({ error }) => error && new RequestError(error.code, error.message, error),
        ),
      (error: unknown) => {
        if (!(error instanceof RequestError)) throw error;
        return ids.map(() => error);
      },
    );
    // A failed retry says nothing about the attempt before it.
    const failed = new Map(
      ids.flatMap((id, at) => {
        const error = errors[at];
        return error ? [[id, uncertain.get(id) ?? error] as const] : [];
      }),
    );
    setFailures(failed);
    onWritten(keys.filter((key) => !failed.has(key)));
    if (failed.size === 0) onClose();
  });
  return { run, isRunning, ids, failures, isUncertain: uncertain.size > 0 };
}
