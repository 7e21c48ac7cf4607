/**
 * Ballots are the counters of the consensus actor. They are totally ordered and never issued twice.
 *
 * A ballot is `msSince2020 * 4096 + proposerNumber`, which stays below 2^53 until the year 2089. The time gives a
 * recreated key a higher ballot without any stored state. The number keeps proposers' ballots disjoint (Lamport, "Paxos
 * Made Simple", 2001).
 */
const ballotsPerMs = 4_096;
const epochMs = 1_577_836_800_000;

/** Proposer numbers start at 1; 0 marks a reservation. */
export const maxProposerNumber = ballotsPerMs - 1;

/**
 * Returns the lowest ballot of proposer `number` that is in a later millisecond than `floor` and not before `nowMs`
 * (Unix time).
 */
export function nextBallot(
  floor: number,
  { number, nowMs }: { number: number; nowMs: number },
): number {
  const round = Math.max(Math.floor(floor / ballotsPerMs) + 1, Math.floor(nowMs) - epochMs);
  return round * ballotsPerMs + number;
}

/** Returns the time component of a ballot in µs since 1970. It can be ahead of the proposer's clock. */
export function ballotTimeUs(ballot: number): number {
  return (epochMs + Math.floor(ballot / ballotsPerMs)) * 1_000;
}

export function msBetweenBallots(earlier: number, later: number): number {
  return Math.floor(later / ballotsPerMs) - Math.floor(earlier / ballotsPerMs);
}

export function advanceBallot(ballot: number, ms: number): number {
  return ballot + ms * ballotsPerMs;
}

/** Returns the same proposer's next ballot. */
export function successorBallot(ballot: number): number {
  return ballot + ballotsPerMs;
}

export function proposerOf(ballot: number): number {
  return ballot % ballotsPerMs;
}
