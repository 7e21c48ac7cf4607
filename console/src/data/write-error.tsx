import { useState } from 'preact/hooks';
import { isUncertain, request, type RequestError } from '../api/client.ts';
import { ResolveWriteDocument, type WriteResolution } from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { KeyLink } from '../keys/key-link.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import type { EditorState } from './editor.ts';
import type { Write } from './key-writer.ts';

/** The key is empty if the gateway was to generate it. */
type Target = Pick<Write, 'key' | 'withoutRetry'>;

interface WriteErrorProps {
  readonly keyspace: string;
  readonly editor: Omit<EditorState<Target>, 'run'>;
  /** The message for a write that was rejected because the key had changed. Null if the page explains it elsewhere. */
  readonly rejected?: string | null;
  /** Replaces the usual advice for some error codes. */
  readonly advice?: Readonly<Record<string, string>> | undefined;
}

const unseenVersion = 'Nothing was changed: the key has a newer version that you have not seen.';

/** Shows why the last write did not succeed, and offers to check its outcome if that is unknown. */
export function WriteError({
  keyspace,
  editor,
  rejected = unseenVersion,
  advice,
}: WriteErrorProps) {
  const { error, rejection, lastEdit, reset } = editor;
  const message = rejection?.isUncertain
    ? 'The key has changed, so the write was not retried. Its first attempt may have been applied.'
    : rejection && rejected;
  if (message)
    return (
      <p class="error-text" role="alert">
        {message}
      </p>
    );
  if (!error || !lastEdit) return null;
  if (error.code === 'UNIQUE_VIOLATION')
    return <UniqueViolation error={error} keyspace={keyspace} />;
  if (isUncertain(error))
    return <UncertainWrite error={error} keyspace={keyspace} target={lastEdit} onNever={reset} />;
  return <ErrorMessage error={error} advice={advice?.[error.code] ?? writeAdvice[error.code]} />;
}

/** Replaces the default advice, which is for reads. */
const writeAdvice: Readonly<Record<string, string>> = {
  QUORUM_UNAVAILABLE: 'Nothing was written. Try again when more replicas are responding.',
  READ_TIMEOUT: 'Nothing was written. Try again.',
  UNREACHABLE: 'Nothing was written. Check that the gateway is running, and try again.',
};

/** The error names the other key only if the caller may read it. */
function UniqueViolation({ error, keyspace }: Pick<UncertainWriteProps, 'error' | 'keyspace'>) {
  const { existingKey } = error.details;
  const advice = typeof existingKey === 'string' && (
    <>
      The other key is <KeyLink keyspace={keyspace} name={existingKey} />.
    </>
  );
  return <ErrorMessage error={error} advice={advice} />;
}

interface UncertainWriteProps {
  readonly error: RequestError;
  readonly keyspace: string;
  readonly target: Target;
  readonly onNever: () => void;
}

const resolutionMessages: Readonly<Record<WriteResolution, string>> = {
  APPLIED: 'The write was applied.',
  SUPERSEDED: 'The write was applied and has since been superseded.',
  NEVER: 'The write was not applied and never will be. You can submit it again.',
};

function UncertainWrite({ error, keyspace, target, onNever }: UncertainWriteProps) {
  const { key, withoutRetry } = target;
  const { writeId } = error.details;
  const [resolution, setResolution] = useState<WriteResolution>();
  const resolve = useAction('check the outcome', async (id: string) => {
    const { resolveWrite } = await request(ResolveWriteDocument, { keyspace, key, writeId: id });
    if (resolveWrite === 'NEVER') onNever();
    setResolution(resolveWrite);
  });
  if (resolution !== undefined) return <p role="status">{resolutionMessages[resolution]}</p>;
  const advice = withoutRetry
    ? 'Read the key before you retry.'
    : 'You can safely resubmit the write unchanged: it is applied only once.';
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
