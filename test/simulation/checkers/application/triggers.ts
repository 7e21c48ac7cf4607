/** Every record's last state reaches its trigger, calls do not overlap, and an idempotency key stands for one state. */
import type { Fields } from './history.ts';

/** One call of a handler. */
export interface TriggerCall {
  /** The model and the ID. */
  readonly name: string;
  /** See `stateOf`. */
  readonly state: string;
  readonly idempotencyKey: string;
  readonly gateway: string;
  /** The calls that had neither ended nor been aborted when this one started. */
  readonly running: readonly TriggerCall[];
  /** Set once the handler has returned. */
  isDone: boolean;
}

export const deleted = 'null';

/** A push changes how the same state reads, so this leaves out the fields that it adds or removes. */
export function stateOf(model: string, record: Fields | null): string {
  if (!record) return deleted;
  const { title, note, boardId, column, rank, cardId, secret, votes, labels, members } = record;
  const plain = { title, note, boardId, column, cardId, secret, ...(model === 'Card' && { rank }) };
  const merged = { votes: votes ?? 0, labels: sorted(labels), members: sorted(members) };
  return JSON.stringify({ ...plain, ...merged }, (_, value) => value ?? undefined);
}

function sorted(set: readonly string[] | undefined): readonly string[] {
  return set?.toSorted() ?? [];
}

/** `states` has the current state of each record, by name. A record that only the calls name is gone. */
export function findMissedStates(
  calls: readonly TriggerCall[],
  states: ReadonlyMap<string, string>,
): string[] {
  const last = new Map(calls.map((call) => [call.name, call]));
  return [...new Set([...states.keys(), ...last.keys()])].flatMap((name) => {
    const [state = deleted, call] = [states.get(name), last.get(name)];
    if (call?.isDone && call.state === state) return [];
    const instead = call
      ? `its last call, at ${call.gateway}, ${call.isDone ? 'had' : 'did not finish with'} ${call.state}`
      : 'it was never called';
    return `the trigger of ${name} misses the last state ${state}: ${instead}`;
  });
}

/** Only one gateway calls handlers at a time, and it makes one call at a time for a record. */
export function findOverlaps(calls: readonly TriggerCall[]): string[] {
  return calls.flatMap(({ name, gateway, running }) => {
    const other = running.find((call) => call.name === name || call.gateway !== gateway);
    if (!other) return [];
    return `the call for ${name} at ${gateway} overlaps the call for ${other.name} at ${other.gateway}`;
  });
}

export function findReusedKeys(calls: readonly TriggerCall[]): string[] {
  return [...Map.groupBy(calls, (call) => call.idempotencyKey)].flatMap(([key, own]) => {
    const states = new Set(own.map(({ name, state }) => `${name} ${state}`));
    if (states.size === 1) return [];
    return `the idempotency key ${key} comes with different states: ${[...states].join(' and ')}`;
  });
}
