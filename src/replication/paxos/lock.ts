import { ballotTimeUs } from '../causality/ballot.ts';
import { registerOf, type Cell, type Sibling } from '../causality/cell.ts';
import { PI } from '../causality/dot.ts';
import type { Intent } from '../causality/intent.ts';

/**
 * Sets or removes the intent of the consensus version, and adds a placeholder if the cell has none. The caller must
 * re-tag the result, because a dot identifies its content.
 */
export function withIntent(state: Cell, intent: Intent | undefined, ballot: number): Cell {
  const { intent: _previous, ...register } = registerOf(state) ?? placeholderAt(ballot);
  const others = state.siblings.filter(({ dot }) => dot.actor !== PI);
  return { ...state, siblings: [intent ? { ...register, intent } : register, ...others] };
}

function placeholderAt(ballot: number): Sibling {
  return {
    dot: { actor: PI, counter: ballot },
    writeId: `placeholder-${ballot}`,
    writtenAtUs: ballotTimeUs(ballot),
    value: null,
    isPlaceholder: true,
  };
}
