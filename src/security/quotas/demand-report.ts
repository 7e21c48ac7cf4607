import type { Topic } from '../../replication/gossip/gossip.ts';
import type { Account } from './account.ts';

/** The order of the numbers in an encoded report. New fields must be appended. */
const fields = [
  'requestsPerSecond',
  'costPerSecond',
  'concurrentRequests',
  'sockets',
  'subscriptions',
  'requests',
  'refused',
] as const;

type Field = (typeof fields)[number];

/** A tenant's demand for each quota, and its total admitted and rejected requests. */
export type Demand = Readonly<Record<Field, number>>;

export interface DemandReport {
  /** Increases with each publication by the gateway. */
  readonly sequence: number;
  readonly demand: Demand;
}

/** Reports are keyed by tenant and encoded as `[sequence, ...fields]`. A missing field is 0. */
export const demandTopic: Topic<DemandReport> = {
  maxAgeMs: 15_000,
  encode: ({ sequence, demand }) =>
    JSON.stringify([sequence, ...fields.map((field) => demand[field])]),
  decode(text) {
    const [sequence = 0, ...numbers] = parseNumbers(text);
    return { sequence, demand: createDemand((_, index) => numbers[index] ?? 0) };
  },
  versionOf: ({ sequence }) => sequence,
};

export const noDemand = createDemand(() => 0);

export function demandOf(account: Account): Demand {
  return createDemand((field) =>
    field === 'requests' || field === 'refused'
      ? account.totals[field]
      : Math.round(account.demand(field) * 10) / 10,
  );
}

export function addDemand(a: Demand, b: Demand): Demand {
  return createDemand((field) => a[field] + b[field]);
}

function createDemand(valueOf: (field: Field, index: number) => number): Demand {
  return Object.fromEntries(fields.map((field, index) => [field, valueOf(field, index)])) as Demand;
}

/** Replaces anything but a non-negative number with 0, so that a corrupt row cannot raise a limit. */
function parseNumbers(text: string): readonly number[] {
  try {
    const list = JSON.parse(text) as unknown;
    if (!Array.isArray(list)) return [];
    return list.map((item) => (typeof item === 'number' && item >= 0 ? item : 0));
  } catch {
    return [];
  }
}
