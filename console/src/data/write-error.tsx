import { useState } from 'preact/hooks';
import { request, type RequestError } from '../api/client.ts';
import { ResolveWriteDocument, type WriteResolution } from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { KeyLink } from '../keys/key-link.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { isUncertain, type Write } from './key-writer.ts';
import type { WriteState } from './editor.ts';

export function WriteError({ writeState }: { readonly writeState: WriteState }) {
  const { error, rejection, lastWrite, reset } = writeState;
  if (rejection)
    return (
      <p class="error-text" role="alert">
        {rejection.isUncertain
          ? 'The key has changed, so the write was not retried. Its first attempt may have been applied.'
          : 'Nothing was changed: the key has a newer version that you have not seen.'}
      </p>
    );
  if (!error || !lastWrite) return null;
  return <WriteFailure error={error} write={lastWrite} onNever={reset} />;
}

/** Shows the error of a write, and offers to check its outcome if that is unknown. */
export function WriteFailure({ error, write, onNever }: UncertainWriteProps) {
  if (error.code === 'UNIQUE_VIOLATION') return <UniqueViolation error={error} write={write} />;
  if (isUncertain(error)) return <UncertainWrite {...{ error, write, onNever }} />;
  // The message can be about the read that precedes a write, so the advice states the outcome.
  const advice =
    error.code === 'QUORUM_UNAVAILABLE'
      ? 'Nothing was written. Try again when more replicas are responding.'
      : undefined;
  return <ErrorMessage error={error} advice={advice} />;
}

/** The error names the other key only if the caller may read it. */
function UniqueViolation({ error, write }: Omit<UncertainWriteProps, 'onNever'>) {
  const { existingKey } = error.details;
  const advice = typeof existingKey === 'string' && (
    <>
      The other key is <KeyLink keyspace={write.keyspace} name={existingKey} />.
    </>
  );
  return <ErrorMessage error={error} advice={advice} />;
}

interface UncertainWriteProps {
  readonly error: RequestError;
  /** The key is empty if the gateway was to generate it. */
  readonly write: Pick<Write, 'keyspace' | 'key' | 'withoutRetry'>;
  readonly onNever: () => void;
}

const resolutionMessages: Readonly<Record<WriteResolution, string>> = {
  APPLIED: 'The write was applied.',
  SUPERSEDED: 'The write was applied and has since been superseded.',
  NEVER: 'The write was not applied and never will be. You can submit it again.',
};

function UncertainWrite({ error, write, onNever }: UncertainWriteProps) {
  const { keyspace, key, withoutRetry } = write;
  const { writeId } = error.details;
  const [resolution, setResolution] = useState<WriteResolution>();
  const resolve = useAction(async (id: string) => {
    const { resolveWrite } = await request(ResolveWriteDocument, { keyspace, key, writeId: id });
    if (resolveWrite === 'NEVER') onNever();
    setResolution(resolveWrite);
  });
  if (resolution !== undefined) return <p role="status">{resolutionMessages[resolution]}</p>;
  const advice = withoutRetry
    ? 'The write may have been applied. Read the key before you retry.'
    : 'The write may have been applied. You can safely resubmit it unchanged: it is applied only once.';
  return (
    <>
      <ErrorMessage error={error} advice={advice} />
      {resolve.error && (
        <ErrorMessage error={resolve.error} advice="The outcome of the write is still unknown." />
      )}
      {typeof writeId === 'string' && key !== '' && (
        <button
          type="button"
          disabled={resolve.isRunning}
          onClick={() => void resolve.run(writeId)}
        >
          {resolve.isRunning ? 'Checking…' : 'Check outcome'}
        </button>
      )}
    </>
  );
}
