import { asSentence, phrase, StoreError, type ErrorCode } from '../../base/errors.ts';
import { regionSizes } from '../../replication/placement/regions.ts';

export interface MemberState {
  readonly id: string;
  readonly region?: string | undefined;
  readonly state: string;
}

const availabilityCodes: readonly ErrorCode[] = [
  'QUORUM_UNAVAILABLE',
  'READ_TIMEOUT',
  'SESSION_UNSATISFIED',
];

/** Returns true if too few members are UP to agree on a topology change. */
export function lacksMajority(members: readonly MemberState[]): boolean {
  return members.length > 0 && unavailable(members).length * 2 >= members.length;
}

export function recoveryAdvice(members: readonly MemberState[]): string {
  const missing = unavailable(members);
  const names = missing.map(({ id, state }) => `${id} is ${state}`).join(', ');
  const effect = lacksMajority(members)
    ? 'the topology cannot be changed'
    : 'some records of tenants and keyspaces cannot be read';
  const problem = `${missing.length} of ${members.length} replicas are unavailable (${names}), so ${effect}`;
  const admit = 'run "quorate admit --accept-loss --config FILE"';
  return missing.every(({ state }) => state === 'REPAIRING')
    ? `${problem}. If a disk still holds their data, bring it back. If they stay REPAIRING, ${admit}`
    : `${problem}. Bring them back. If their data is permanently lost, give each an empty database under the same id in every configuration, restart the gateways, and ${admit}${regionAdvice(members)}`;
}

/** Completes the advice if a whole region is unavailable. */
function regionAdvice(members: readonly MemberState[]): string {
  const survivors = regionSizes(members.filter(({ state }) => state === 'UP'));
  const regions = [...regionSizes(members).keys()].filter((region) => !survivors.has(region));
  if (regions.length === 0 || survivors.size === 0) return '';
  const names = regions.map((region) => `"${region}"`).join(' and ');
  return `. All of region ${names} is unavailable, and the other regions still serve LOCAL_QUORUM. The empty databases may run anywhere but must keep their "region". Once they are UP, you can remove the region from each keyspace and then from the cluster`;
}

/** Adds the recovery advice to an error caused by unavailable members. Returns other errors unchanged. */
export function withRecoveryAdvice(error: unknown, members: readonly MemberState[]): unknown {
  if (!(error instanceof StoreError) || !availabilityCodes.includes(error.code)) return error;
  // System records have three copies, so in a larger cluster two replicas can be their majority.
  const lostRecordQuorum = unavailable(members).length > 1 && 'required' in error.details;
  if (!lacksMajority(members) && !lostRecordQuorum) return error;
  const message = phrase`${asSentence(error.phrase)} ${recoveryAdvice(members)}.`;
  return new StoreError(error.code, message, error.details);
}

function unavailable(members: readonly MemberState[]): readonly MemberState[] {
  return members.filter(({ state }) => state !== 'UP');
}
