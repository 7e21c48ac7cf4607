import { useEffect, useRef, useState } from 'preact/hooks';
import type { KeyRow, Page } from '../data/paged-list.ts';
import { plural } from '../ui/format.ts';
import { departedKeys } from './departed-keys.ts';

interface ViewChangesProps {
  /** The current page. Undefined while it is loading or forbidden. */
  readonly page: Page<KeyRow> | undefined;
  /** The reason for the subscription's latest gap, if it has had one. */
  readonly gap: string | undefined;
}

/** Explains why a user's key list has lost keys or was reloaded. It does not name keys that the user cannot see. */
export function ViewChanges({ page, gap }: ViewChangesProps) {
  const previous = useRef<readonly string[]>([]);
  const [departed, setDeparted] = useState<ReadonlySet<string>>(new Set());
  useEffect(() => {
    if (!page) return;
    const keys = page.nodes.map(({ key }) => key);
    const missing = departedKeys(previous.current, keys, page.next !== undefined);
    previous.current = keys;
    setDeparted(
      (earlier) => new Set([...earlier, ...missing].filter((key) => !keys.includes(key))),
    );
  }, [page]);
  return (
    <div class="view-changes" role="status">
      {gap !== undefined && (
        <p class="caution">
          The user’s subscription received a <code>FeedGap</code>, so the list was read again.
          Reason: {gap}
        </p>
      )}
      {page && departed.size > 0 && (
        <p class="caution">
          {plural(departed.size, 'key')} left this user’s view: deleted, expired, or no longer
          allowed by the rules.
        </p>
      )}
    </div>
  );
}
