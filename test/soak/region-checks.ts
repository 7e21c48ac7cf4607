import { nameOf } from '../simulation/checkers/versions.ts';
import type { Operation } from '../simulation/history.ts';
import { findUnavailableLevels, operationsDuring } from './checks.ts';
import type { Fault } from './faults.ts';

/** With the same number of copies in both regions, these levels need both. */
const globalLevels: readonly (string | undefined)[] = ['QUORUM', 'EACH_QUORUM', 'ALL'];

/** Returns the operations that started and ended during each cut between the regions. */
export function duringCuts(
  operations: readonly Operation[],
  faults: readonly Fault[],
): readonly (readonly Operation[])[] {
  return faults
    .filter(({ kind }) => kind === 'region cut off')
    .map((fault) => operationsDuring(operations, fault));
}

/** Checks that during each cut, both regions serve LOCAL_QUORUM, and neither serves a level that needs the other. */
export function checkCuts(
  operations: readonly Operation[],
  faults: readonly Fault[],
): readonly string[] {
  return duringCuts(operations, faults).flatMap((during) => {
    const local = during.filter(({ level }) => level === 'LOCAL_QUORUM');
    return [
      ...[...Map.groupBy(local, ({ region }) => region)].flatMap(([region = '?', own]) =>
        findUnavailableLevels(own).map((message) => `while ${region} was cut off, ${message}`),
      ),
      ...during
        .filter(({ level, status }) => status === 'ok' && globalLevels.includes(level))
        .map((operation) => `${nameOf(operation)} succeeded without the other region`),
    ];
  });
}
