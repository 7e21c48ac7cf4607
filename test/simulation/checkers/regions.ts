import { valuesOf, type Operation } from '../history.ts';
import { checkCausal } from './causal.ts';
import { checkQuorum, endedBefore, type MustSee } from './quorum.ts';
import { nameOf } from './versions.ts';

const everywhere = ['EACH_QUORUM', 'ALL'];
const quorumLevels = ['LOCAL_QUORUM', 'QUORUM', ...everywhere];

/**
 * The promises of the quorum levels in a keyspace with regions. They follow from which quorums intersect: a local
 * majority and a global one need not.
 */
const promises: Readonly<Record<string, MustSee>> = {
  LOCAL_QUORUM: ({ level = '', region }, read) =>
    read.level === 'LOCAL_QUORUM' &&
    (everywhere.includes(level) || (level === 'LOCAL_QUORUM' && region === read.region)),
  QUORUM: ({ level = '' }, read) =>
    read.level === 'QUORUM' && (level === 'QUORUM' || everywhere.includes(level)),
  EACH_QUORUM: ({ level = '' }, read) =>
    everywhere.includes(read.level ?? '') && quorumLevels.includes(level),
};

/** Checks reads at LOCAL_QUORUM, QUORUM and EACH_QUORUM. Each message starts with the level whose promise is broken. */
export function checkRegionalQuorums(operations: readonly Operation[]): readonly string[] {
  return Object.entries(promises).flatMap(([level, isPromised]) =>
    checkQuorum(
      operations,
      (earlier, read) =>
        endedBefore(earlier, read) && isPromised(earlier, read) && !isEmptyFind(earlier),
    ).map((message) => `${level}: ${message}`),
  );
}

/**
 * Checks the reads at session levels, in a history whose other operations may have any level. `travels` requires that
 * every write stores its dependencies.
 */
export function checkSessions(
  operations: readonly Operation[],
  travels: boolean,
): readonly string[] {
  const withReads = (keeps: (read: Operation) => boolean): readonly Operation[] =>
    operations.filter((operation) => operation.op !== 'read' || keeps(operation));
  const isMonotonic = ({ level }: Operation): boolean => level === 'SESSION' || level === 'CAUSAL';
  return [
    ...checkCausal(
      withReads((read) => isMonotonic(read) || read.level === 'READ_YOUR_WRITES'),
      { travels: false, ofReads: false },
    ),
    ...checkCausal(
      withReads((read) => isMonotonic(read) && !isEmptyFind(read)),
      { travels, ofReads: true },
    ),
  ].map((message) => `SESSION: ${message}`);
}

/** `find` may omit a key because of a write that has not reached a quorum, and it does not repair an omitted key. */
function isEmptyFind({ via, value }: Operation): boolean {
  return via === 'find' && valuesOf(value).length === 0;
}

/** Checks requests at local levels in a healthy region: each succeeds, sooner than another region could respond. */
export function checkServedLocally(
  operations: readonly Operation[],
  roundTripMs: number,
): readonly string[] {
  return operations.flatMap((operation) => {
    const { status, code, tookMs = Infinity } = operation;
    if (status !== 'ok') return [`ALONE: ${nameOf(operation)} failed with ${code ?? '?'}`];
    return tookMs < roundTripMs ? [] : [`ALONE: ${nameOf(operation)} took ${tookMs.toFixed(0)} ms`];
  });
}
