import type { RequestError } from '../../api/client.ts';
import { UserText } from '../../ui/user-text.tsx';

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
  const parts = error.message.split(/(@index\([^)]*\))/);
  return (
    <div class="plan-notice caution">
      <p role="status">
        <b>{effect}</b>{' '}
        {parts.map((part, position) =>
          position % 2 === 1 ? (
            <code key={position}>{part}</code>
          ) : (
            <UserText key={position}>{part}</UserText>
          ),
        )}{' '}
        <code>{error.code}</code>
      </p>
      <button type="button" onClick={onRetry}>
        Try again
      </button>
      {canManage && parts.length > 1 && <a href="#/models">Open Models</a>}
    </div>
  );
}
