import { StoreError } from '../../errors.ts';
import { claimsKey } from '../records/record-write.ts';
import type { PreparedWrite } from './prepared-write.ts';
import { isLocal, nearestMajority } from './write-quorums.ts';

/** Says nothing about replicas or stored values, so a USER may see it. */
export const cutOffAdvice = {
  chosenId:
    'Creating a record with a chosen ID needs a majority across all regions at every level. Omit the ID to create it in this region.',
  rules:
    'The access rules check this write against the stored value, which needs a majority across all regions at every level. Writes that the rules allow whatever the key holds work in this region.',
  record:
    'This change to a record needs a majority across all regions at every level. Changes to a MERGE model without "context" work in this region.',
} as const;

/** Explains why a write at a local level failed although its region has a majority. Returns other errors unchanged. */
export function withCutOffAdvice(prepared: PreparedWrite, error: unknown): unknown {
  const { key, plan, level } = prepared;
  if (!key.regions || level.route === 'consensus' || !(error instanceof StoreError)) return error;
  const { code, message, details } = error;
  const lacksGlobalMajority = code === 'QUORUM_UNAVAILABLE' && details.region === undefined;
  if (!lacksGlobalMajority || !isLocal(key, nearestMajority(key, plan))) return error;
  const advice = adviceFor(prepared);
  return advice === undefined ? error : new StoreError(code, `${message} ${advice}`, details);
}

function adviceFor({ record, guard, key }: PreparedWrite): string | undefined {
  if (claimsKey(record)) return cutOffAdvice.chosenId;
  if (record?.needsConsensus) return cutOffAdvice.record;
  return guard && !key.convergence.isLww ? cutOffAdvice.rules : undefined;
}
