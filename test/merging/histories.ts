import fc from 'fast-check';
import {
  emptyCell,
  join,
  seenNothing,
  seenOf,
  type Cell,
} from '../../src/replication/causality/cell.ts';
import {
  withIdempotencyRecord,
  type Change,
  type MergingChange,
} from '../../src/replication/coordinator/write/change.ts';
import { documentOrError } from '../../src/replication/coordinator/write/compose-document.ts';
import type { Edit } from '../../src/replication/merging/edit.ts';
import { documentFingerprints, mergedVersions } from '../../src/replication/merging/merged-cell.ts';
import { finish } from '../../src/base/runtime/time-slices.ts';

/**
 * A step in a random history of one document on three replicas, which exchange states late, twice or out of order. The
 * history also tracks which writes each replica has seen and which were replaced.
 */
export type Step =
  | {
      readonly does: 'increment';
      readonly at: number;
      readonly by: number;
      readonly retryOf: number;
    }
  | { readonly does: 'reset' | 'uncount' | 'drop'; readonly at: number }
  | { readonly does: 'add' | 'remove'; readonly at: number; readonly element: string }
  | { readonly does: 'set' | 'unset'; readonly at: number; readonly member: string }
  | { readonly does: 'put'; readonly at: number; readonly member: string; readonly shown: number }
  | { readonly does: 'hear'; readonly at: number; readonly from: number; readonly old: number };

const at = fc.nat(2);
const element = fc.constantFrom('x', 'y');
const old = fc.nat(30);
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 5, arbitrary: fc.record({ does: fc.constant('hear'), at, from: at, old }) },
  {
    weight: 4,
    arbitrary: fc.record({
      ...{ does: fc.constant('increment'), at },
      by: fc.constantFrom(1, 2, -1, 0.1),
      retryOf: fc.nat(12),
    }),
  },
  { weight: 1, arbitrary: fc.record({ does: fc.constantFrom('reset', 'uncount', 'drop'), at }) },
  { weight: 3, arbitrary: fc.record({ does: fc.constantFrom('add', 'remove'), at, element }) },
  {
    weight: 3,
    arbitrary: fc.record({ does: fc.constantFrom('set', 'unset'), at, member: element }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ does: fc.constant('put'), at, member: element, shown: old }),
  },
) as fc.Arbitrary<Step>;

export const steps = fc.array(step, { minLength: 1, maxLength: 30 });

interface Heard {
  readonly cell: Cell;
  readonly heard: ReadonlySet<number>;
}
/** The path and value of one write. */
interface Done {
  readonly place: string;
  readonly value: string;
  /** The idempotency key of an increment, shared by its retries. */
  readonly id?: string;
}

export interface Played {
  readonly cells: readonly Cell[];
  /** The writes that no later write has replaced. */
  readonly standing: readonly Done[];
}

/** `spoil` injects a defect into minted cells, for the controls. */
export function play(
  history: readonly Step[],
  spoil: (cell: Cell) => Cell = (cell) => cell,
): Played {
  const states: Heard[] = [0, 1, 2].map(() => ({ cell: emptyCell, heard: new Set<number>() }));
  const past: Heard[] = [...states];
  const done: Done[] = [];
  const gone = new Set<number>();
  const replace = (heard: ReadonlySet<number>, isIt: (one: Done) => boolean): void => {
    for (const id of heard) if (isIt(done[id]!)) gone.add(id);
  };
  history.forEach((step, index) => {
    let me = states[step.at]!;
    const nowUs = 1_000_000 + index * 10 + step.at * 25; // Simulate clock skew.
    const keep = (next: Heard): void => {
      states[step.at] = next;
      past.push(next);
    };
    if (step.does === 'hear') {
      const from = step.old < past.length ? past[step.old]! : states[step.from]!;
      keep({ cell: join(me.cell, from.cell), heard: me.heard.union(from.heard) });
      return;
    }
    const write = (args: Partial<Change>, merging: Partial<MergingChange>, id?: string): void => {
      const retryable = id === undefined ? undefined : { id, fingerprint: '' };
      const change = {
        ...{
          writeId: id ?? `w${index}`,
          value: null,
          seen: seenNothing,
          maxSiblings: 100,
          retryable,
        },
        ...args,
        merging: {
          ...{ edits: [], basis: undefined, keepsExpiry: true, maxValueBytes: 1e6, keyspace: 'k' },
          ...merging,
        },
      };
      const where = { start: me.cell, actor: 'abc'[step.at]!, nowUs, nowMs: nowUs / 1_000 };
      const next = finish(documentOrError(me.cell, change, where));
      if (next instanceof Error) throw next;
      keep({
        cell: spoil(withIdempotencyRecord(next, change, nowUs)),
        heard: me.heard.union(new Set([index])),
      });
    };
    const edit = (kind: Edit['kind'], path: string, value = '', id?: string): void =>
      write({}, { edits: [{ kind, path, value }] }, id);
    done[index] = { place: '', value: '' };
    switch (step.does) {
      case 'increment': {
        const before = done[step.retryOf]?.id;
        const isRetry = before !== undefined && !me.cell.outcomes?.has(before);
        const id = isRetry ? before : index % 3 === 0 ? `retryable-${index}` : undefined;
        const value = isRetry ? done[step.retryOf]!.value : String(step.by);
        done[index] = { place: 'likes', value, ...(id === undefined ? {} : { id }) };
        return edit('increment', '/likes', value, id);
      }
      case 'reset':
        replace(me.heard, ({ place }) => place === 'likes');
        return edit('set', '/likes', '0');
      case 'uncount':
        replace(me.heard, ({ place }) => place === 'likes');
        return edit('unset', '/likes');
      case 'drop':
        replace(me.heard, () => true);
        return write({}, { edits: 'PUT' });
      case 'add':
        done[index] = { place: 'tag', value: step.element };
        return edit('add', '/tags', `"${step.element}"`);
      case 'remove':
        replace(me.heard, ({ place, value }) => place === 'tag' && value === step.element);
        return edit('remove', '/tags', `"${step.element}"`);
      case 'set':
      case 'unset': {
        replace(me.heard, ({ place }) => place === step.member);
        if (step.does === 'unset') return edit('unset', `/m/${step.member}`);
        done[index] = { place: step.member, value: `${index}` };
        return edit('set', `/m/${step.member}`, `"${index}"`);
      }
      case 'put': {
        // A client puts back an earlier read with one member changed.
        const shown = past[step.shown % past.length]!;
        const value = valueOf(shown.cell) ?? {};
        value.m = { ...value.m, [step.member]: `${index}` };
        replace(shown.heard, ({ place }) => place === step.member);
        done[index] = { place: step.member, value: `${index}` };
        const seen = seenOf(shown.cell);
        const basis = { seen: seen.context, ...documentFingerprints(shown.cell) };
        me = { cell: me.cell, heard: me.heard.union(shown.heard) };
        return write(
          { value: JSON.stringify(value), seen },
          { edits: 'PUT', basis, found: shown.cell },
        );
      }
    }
  });
  const standing = done.filter((one, index) => one.place !== '' && !gone.has(index));
  return { cells: states.map(({ cell }) => cell), standing };
}

interface Document {
  likes?: number;
  tags?: string[];
  m?: Record<string, string>;
}

/** Returns the document that a reader sees. */
export function valueOf(cell: Cell): Document | undefined {
  const [shown] = mergedVersions(cell, 0);
  return shown?.value ? JSON.parse(shown.value) : undefined;
}
