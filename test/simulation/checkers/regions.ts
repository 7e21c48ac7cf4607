import { valuesOf, type Operation } from '../history.ts';
import { checkCausal } from './causal.ts';
import { checkQuorum, endedBefore, type MustSee } from './quorum.ts';
import { byKey, nameOf } from './versions.ts';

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

/**
 * A write that is retried in another region has two attempts until the regions meet, so a read can show the second
 * beside the version that replaced the first. Removes only those values from reads. The final state has no such excuse.
 */
export function withoutSecondAttempts(operations: readonly Operation[]): readonly Operation[] {
  const keys = byKey(operations);
  return operations.map((operation) => {
    if (operation.op !== 'read') return operation;
    const { writeOf } = keys.get(operation.key)!;
    const shown = valuesOf(operation.value);
    const replaced = shown.flatMap((value) => writeOf.get(value)?.replaced ?? []);
    const kept = shown.filter(
      (value) => !(writeOf.get(value)?.changedRegion && replaced.includes(value)),
    );
    return kept.length === shown.length ? operation : { ...operation, value: kept };
  });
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
