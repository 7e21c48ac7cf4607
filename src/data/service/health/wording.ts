import { levels, type Level } from '../../metadata/levels.ts';
import type {
  KeyAvailability,
  LevelAvailability,
  ReplicaCondition,
} from '../../metadata/cluster/cluster-health.ts';

/** More replicas than this are counted instead of named. */
const maxNames = 3;

/** Joins words as in "a, b and c". */
export function listOf(words: readonly string[], conjunction = 'and'): string {
  if (words.length < 2) return words.join('');
  return `${words.slice(0, -1).join(', ')} ${conjunction} ${words.at(-1)}`;
}

export function namesOf(replicas: readonly ReplicaCondition[]): string {
  return listOf(replicas.map(({ id }) => id));
}

/** Returns the regions whose members are all among `replicas`. */
export function wholeRegions(
  replicas: readonly ReplicaCondition[],
  members: readonly ReplicaCondition[],
): readonly string[] {
  return [...Map.groupBy(members, ({ region }) => region)].flatMap(([region, all]) =>
    region !== undefined && all.every((member) => replicas.includes(member)) ? [region] : [],
  );
}

const problems: readonly (readonly [string, (replica: ReplicaCondition) => boolean])[] = [
  ['not responding', ({ state }) => state === 'DOWN'],
  ["missing from this gateway's configuration", ({ state }) => state === 'UNCONFIGURED'],
  ['catching up', ({ state }) => state === 'REPAIRING'],
  ['paused', ({ writeBlock }) => writeBlock === 'paused'],
  ['read-only', ({ writeBlock }) => writeBlock === 'readOnly'],
  ['failing some requests', ({ state }) => state === 'SUSPECT'],
];

export function hasProblem(replica: ReplicaCondition): boolean {
  return problems.some(([, applies]) => applies(replica));
}

/** Names the most serious problem of the members. */
export function headlineOf(members: readonly ReplicaCondition[]): string {
  for (const [problem, applies] of problems) {
    const affected = members.filter(applies);
    if (affected.length > 0) return `${subjectOf(affected, members)} ${problem}`;
  }
  return members.length === 1
    ? 'The replica is responding'
    : `All ${members.length} replicas are responding`;
}

function subjectOf(
  affected: readonly ReplicaCondition[],
  members: readonly ReplicaCondition[],
): string {
  if (affected.length === 1) return `${namesOf(affected)} is`;
  if (affected.length === members.length) return `All ${members.length} replicas are`;
  const [region] = wholeRegions(affected, members);
  if (region !== undefined && affected.every((replica) => replica.region === region))
    return `Region ${region} is`;
  if (affected.length <= maxNames) return `${namesOf(affected)} are`;
  return `${affected.length} of ${members.length} replicas are`;
}

/** Returns the subject of "... stopped", such as "any replica in eu". `running` are the members that could still stop. */
export function anyOf(
  replicas: readonly ReplicaCondition[],
  running: readonly ReplicaCondition[],
  memberCount: number,
): string {
  if (replicas.length === 1) return namesOf(replicas);
  if (replicas.length === running.length)
    return running.length === memberCount ? 'any replica' : 'another replica';
  const regions = wholeRegions(replicas, running);
  const others = replicas.filter(({ region }) => region === undefined || !regions.includes(region));
  const inRegions = regions.length === 0 ? [] : [`any replica in ${listOf(regions, 'or')}`];
  return listOf([...others.map(({ id }) => id), ...inRegions], 'or');
}

/**
 * Describes the failures among all levels, as in "reads and writes at ALL fail". Returns '' if none fails. Without regions, the
 * regional levels equal QUORUM and are left out.
 */
export function describeFailures(
  availability: readonly LevelAvailability[],
  { verb, hasRegions }: { readonly verb: string; readonly hasRegions: boolean },
): string {
  const shown = availability.filter(({ level }) => hasRegions || !(levels[level] as Level).scope);
  const clause = (extent: KeyAvailability, suffix: string): readonly string[] => {
    const requests = requestsWith(shown, extent);
    return requests.length === 0
      ? []
      : [`${requests.join(', and ')}${requests.length > 1 ? ',' : ''} ${verb}${suffix}`];
  };
  return [...clause('NO_KEYS', ''), ...clause('SOME_KEYS', ' for some keys')].join('; ');
}

function requestsWith(
  availability: readonly LevelAvailability[],
  extent: KeyAvailability,
): readonly string[] {
  const isWhole = (side: 'reads' | 'writes'): boolean =>
    availability.some((row) => row[side] === extent) &&
    availability.every((row) => row[side] === extent || row[side] === 'NOT_ALLOWED');
  const whole = (['reads', 'writes'] as const).filter(isWhole);
  const groups = Map.groupBy(availability, (row) =>
    (['reads', 'writes'] as const)
      .filter((side) => row[side] === extent && !whole.includes(side))
      .join(' and '),
  );
  const partial = ['reads and writes', 'reads', 'writes'].flatMap((requests) => {
    const names = groups.get(requests)?.map(({ level }) => level);
    return names ? [`${requests} at ${listOf(names)}`] : [];
  });
  return whole.length === 0 ? partial : [`all ${whole.join(' and ')}`, ...partial];
}
