import { useMemo, useState } from 'preact/hooks';
import { formatBytes } from '../ui/format.ts';
import { escapeInvisible } from '../ui/invisible-chars.ts';
import { formatJson } from '../../../src/base/json/format.ts';

/** Longer values are truncated for rendering speed. Expanding one shows it without highlighting. */
const maxHighlightedChars = 20_000;

interface ValueProps {
  /** The raw JSON text, or null for a deletion. */
  readonly json: string | null;
}

/** Pretty-prints a stored value and escapes invisible characters. */
export function Value({ json }: ValueProps) {
  const [isExpanded, setExpanded] = useState(false);
  const text = useMemo(() => (json === null ? '' : escapeInvisible(formatJson(json))), [json]);
  if (json === null) return <p class="muted">Deleted.</p>;
  const isLong = text.length > maxHighlightedChars;
  return (
    <div class="value">
      <pre tabIndex={0} aria-label="Value">
        {isLong && isExpanded ? (
          text
        ) : (
          <HighlightedJson text={text.slice(0, maxHighlightedChars)} />
        )}
        {isLong && !isExpanded && '…'}
      </pre>
      {isLong && !isExpanded && (
        <button type="button" class="quiet" onClick={() => setExpanded(true)}>
          Show full value ({formatBytes(new Blob([json]).size)})
        </button>
      )}
    </div>
  );
}

const jsonString = /("(?:[^"\\]|\\.)*")/;

/**
 * Highlights strings and isolates their text direction. Otherwise, adjacent right-to-left strings would swap a name and
 * its value on screen.
 */
function HighlightedJson({ text }: { readonly text: string }) {
  const parts = text.split(jsonString);
  return (
    <>
      {parts.map((part, index) => {
        if (index % 2 === 0) return part;
        const isName = parts[index + 1]?.startsWith(':') === true;
        return (
          <bdi key={index} class={isName ? 'member' : 'string'}>
            {part}
          </bdi>
        );
      })}
    </>
  );
}
