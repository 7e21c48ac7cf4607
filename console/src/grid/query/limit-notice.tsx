import { problemOf, type RequestError } from '../../api/client.ts';
import { UserText } from '../../ui/user-text.tsx';

interface MissingIndex {
  readonly model: string;
  readonly directive: string;
}

interface LimitNoticeProps {
  /** A sentence that says what the grid lacks because of the error. */
  readonly effect: string;
  readonly error: RequestError | undefined;
  readonly canManage: boolean;
  readonly onRetry: () => void;
}

/** Shows why the rows are not sorted or not counted, with the `@index` that the gateway suggests. */
export function LimitNotice({ effect, error, canManage, onRetry }: LimitNoticeProps) {
  if (!error) return null;
  const index = error.details['missingIndex'] as MissingIndex | undefined;
  return (
    <div class="plan-notice caution">
      <p role="status">
        <b>{effect}</b> <UserText>{problemOf(error)}</UserText>{' '}
        {index && (
          <>
            Add <code>{index.directive}</code> to {index.model}.{' '}
          </>
        )}
        <code>{error.code}</code>
      </p>
      <button type="button" onClick={onRetry}>
        Try again
      </button>
      {canManage && index && <a href="#/models">Open Models</a>}
    </div>
  );
}
