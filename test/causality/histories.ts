import fc from 'fast-check';
import {
  emptyCell,
  join,
  seenNothing,
  seenOf,
  write,
  type Cell,
} from '../../src/replication/causality/cell.ts';
import { nextCounter } from '../../src/replication/causality/minting.ts';
import { formatDot } from '../../src/replication/causality/dot.ts';

/** A reachable cell, with the ground truth of which versions it has seen. */
export interface Reached {
  readonly cell: Cell;
  /** The dots in the cell's causal past. */
  readonly known: ReadonlySet<string>;
}

/** The ground truth of a run, from the writers' point of view. */
export interface History {
  /** Every state that any replica was in, oldest first, starting with the empty one. */
  readonly states: readonly Reached[];
  /** The dots that the writer of each dot had seen. */
  readonly seenBy: ReadonlyMap<string, ReadonlySet<string>>;
  /** Each write's replica, starting state, context and result. */
  readonly writes: readonly {
    readonly before: Reached;
    readonly seen: Reached | undefined;
    readonly after: Reached;
    readonly dot: string;
  }[];
}

const actors = ['6f1c', '0a22', 'f00d'] as const;

type Step =
  | {
      readonly kind: 'write';
      readonly at: number;
      readonly seen: number | undefined;
      readonly deletes: boolean;
    }
  | { readonly kind: 'sync'; readonly from: number; readonly to: number };

const replica = fc.integer({ min: 0, max: actors.length - 1 });
const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({
    kind: fc.constant('write' as const),
    at: replica,
    // Half of the writers have no context; the others have read some earlier state.
    seen: fc.option(fc.nat(), { nil: undefined }),
    deletes: fc.boolean(),
  }),
  fc.record({ kind: fc.constant('sync' as const), from: replica, to: replica }),
);

/**
 * Generates writes on three replicas that sometimes exchange state. All states are reachable: each replica mints on its
 * own latest state, and every context comes from a state that a client could have read.
 */
export const histories: fc.Arbitrary<History> = fc
  .array(step, { minLength: 1, maxLength: 24 })
  .map((steps) => steps.reduce(play, start()).history);

interface Play {
  readonly history: {
    states: Reached[];
    seenBy: Map<string, ReadonlySet<string>>;
    writes: History['writes'][number][];
  };
  readonly at: Reached[];
}

function start(): Play {
  const nothing: Reached = { cell: emptyCell, known: new Set() };
  return {
    history: { states: [nothing], seenBy: new Map(), writes: [] },
    at: actors.map(() => nothing),
  };
}

function play({ history, at }: Play, step: Step, index: number): Play {
  if (step.kind === 'sync') {
    const [from, to] = [at[step.from]!, at[step.to]!];
    at[step.to] = { cell: join(to.cell, from.cell), known: union(to.known, from.known) };
    history.states.push(at[step.to]!);
    return { history, at };
  }
  const before = at[step.at]!;
  const actor = actors[step.at]!;
  const seen =
    step.seen === undefined ? undefined : history.states[step.seen % history.states.length]!;
  const seenCell = seen ? seenOf(seen.cell) : seenNothing;
  // The clock often stalls, so counters must advance without it.
  const counter = nextCounter(before.cell, seenCell, { actor, nowUs: Math.floor(index / 4) * 10 });
  const dot = { actor, counter };
  const value = step.deletes ? null : `"${index}"`;
  const cell = write(before.cell, seenCell, {
    dot,
    writeId: `w${index}`,
    writtenAtUs: counter,
    value,
  });
  const name = formatDot(dot);
  const after = { cell, known: union(before.known, seen?.known ?? new Set(), new Set([name])) };
  history.seenBy.set(name, seen?.known ?? new Set());
  history.writes.push({ before, seen, after, dot: name });
  history.states.push(after);
  at[step.at] = after;
  return { history, at };
}

/** Returns the versions in `known` that no other writer in `known` had seen. */
export function survivors(known: ReadonlySet<string>, { seenBy }: History): string[] {
  return [...known]
    .filter((dot) => ![...known].some((other) => seenBy.get(other)?.has(dot)))
    .sort();
}

export function union(...sets: readonly ReadonlySet<string>[]): Set<string> {
  return new Set(sets.flatMap((set) => [...set]));
}

export function dotsOf(cell: Cell): string[] {
  return cell.siblings.map(({ dot }) => formatDot(dot)).sort();
}

/** Generates a history and picks `count` of its states. */
export function statesOf(count: number): fc.Arbitrary<{ history: History; chosen: Reached[] }> {
  return fc
    .tuple(histories, fc.array(fc.nat(), { minLength: count, maxLength: count }))
    .map(([history, picks]) => ({
      history,
      chosen: picks.map((pick) => history.states[pick % history.states.length]!),
    }));
}
