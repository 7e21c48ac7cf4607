/** Guards, with which the store asks the rules about a stored state. */
import { JsonInput } from '../../../data/rules/json-input.ts';
import type { Entry, WriteGuard } from '../../../data/service/store.ts';
import type { Denied } from '../denial.ts';
import type { UserRequest } from '../user-request.ts';
import {
  deniedWrite,
  requirements,
  requirementsOf,
  type IntendedWrite,
  type KeyState,
  type Reason,
} from './intended-write.ts';
import { decideFields } from './written-fields.ts';
import { hasPrivateFields } from '../private-fields.ts';

export function createGuard(request: UserRequest, write: IntendedWrite): WriteGuard {
  const { key } = write;
  /** The reason for the latest refusal of a value. */
  let unmet: Reason | undefined;
  // Until its lookups are read, a writer must not get a mere reader's response, which no idempotency record keeps.
  let awaitsLookups = false;
  return {
    canRead: (before) =>
      !(awaitsLookups && request.lookups.hasMissing) && request.allows('READ', before),
    canWrite(before, text) {
      unmet = text === null ? undefined : findUnmet(request, write, before, request.inputOf(text));
      const isAllowed = text === null ? request.allows('DELETE', before) : unmet === undefined;
      awaitsLookups = !isAllowed && request.lookups.hasMissing;
      return isAllowed;
    },
    dependsOnHidden(before) {
      if (!hasPrivateFields(request) || write.value === null) return false;
      const known = { exists: before.live.length > 0, values: request.valuesOf(before) };
      const ofFields = decideFields(request, write, known, 'READ');
      if (ofFields.verdict === 'ALLOW') return false;
      // The reason would show that a hidden record exists.
      unmet = request.allows('READ', before) ? ofFields : undefined;
      awaitsLookups = request.lookups.hasMissing;
      return true;
    },
    canReplace(text) {
      const newValue = new JsonInput(text);
      return request.decide({ operation: 'UPDATE', key, values: [newValue], newValue }) === 'ALLOW';
    },
    decideFixed(before, knownFields) {
      if (write.ttlSeconds !== undefined) return 'UNDECIDED';
      const values = request.valuesOf(before);
      const operation = write.value === null ? 'DELETE' : 'UPDATE';
      const known = { values, newValue: values[0], knownFields };
      const verdict = request.decide({ operation, key, ...known });
      if (verdict !== 'ALLOW' || operation === 'DELETE') return verdict;
      const ofFields = decideFields(request, write, { exists: true, ...known });
      unmet = ofFields;
      return ofFields.verdict;
    },
    denial: () => request.denial(deniedWrite(write, reasonFor(write, unmet))),
    lacksInputs: () => request.lookups.hasMissing,
    refresh: () => refreshLookups(request),
  };
}

/** Returns the first requirement for replacing `before` with `newValue` that the rules do not allow. */
function findUnmet(
  request: UserRequest,
  write: IntendedWrite,
  before: Entry,
  newValue: JsonInput,
): Reason | undefined {
  const state = stateOf(before);
  const unmet = requirementsOf(write, state, request.keyspace).find((requirement) => {
    const { operation } = requirement;
    if (requirement !== requirements.expire) return !request.allows(operation, before, newValue);
    // A new key has no stored value, so its expiry is decided on the value that would expire.
    const values = state === 'absent' ? [newValue] : request.valuesOf(before);
    return request.decide({ operation, key: write.key, values }) !== 'ALLOW';
  });
  if (unmet ?? !request.keyspace.model?.fieldRules) return unmet;
  const known = { exists: state !== 'absent', values: request.valuesOf(before), newValue };
  const ofFields = decideFields(request, write, known);
  return ofFields.verdict === 'ALLOW' ? undefined : ofFields;
}

function stateOf({ live }: Entry): KeyState {
  if (live.length === 0) return 'absent';
  return live.some(({ expiresAtMs }) => expiresAtMs !== undefined) ? 'expiring' : 'permanent';
}

/** The guard of a key that a transaction checks without writing it. */
export function createReadGuard(request: UserRequest, denied: Denied): WriteGuard {
  return {
    canRead: (before) => request.allows('READ', before),
    canWrite: () => false,
    canReplace: () => false,
    decideFixed: () => 'DENY',
    denial: () => request.denial(denied),
    refresh: () => refreshLookups(request),
  };
}

/** Refuses an existing key that `request` may not read, whatever `guard` allows. */
export function requireReadable(guard: WriteGuard, request: UserRequest): WriteGuard {
  const isVisible = (before: Entry) => before.live.length === 0 || request.allows('READ', before);
  return {
    ...guard,
    canRead: (before) => isVisible(before) && guard.canRead(before),
    canWrite: (before, text) => isVisible(before) && guard.canWrite(before, text),
    refresh: async () => (await refreshLookups(request)) || guard.refresh(),
  };
}

async function refreshLookups(request: UserRequest): Promise<boolean> {
  const { lookups } = request;
  if (!lookups.hasMissing && !lookups.hasCached) return false;
  await request.loadLookups();
  return true;
}

/** Every guarded upsert gets this advice, because it must not show whether a hidden record exists. */
function reasonFor({ record }: IntendedWrite, unmet: Reason | undefined): Reason | undefined {
  if (record?.action !== 'upsert' || (unmet?.advice ?? unmet?.field)) return unmet;
  return {
    advice:
      'This upsert needs CREATE for a new record, and both READ and UPDATE for an existing one.',
  };
}
