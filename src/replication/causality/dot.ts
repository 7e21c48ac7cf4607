/**
 * Identifies a version as event `counter` of `actor`.
 *
 * An actor is a replica incarnation (see `actorOf`), or `PI` for consensus. A gateway is an actor only in LWW
 * keyspaces. Elsewhere, two writes from one gateway could arrive out of order, and the version vector would silently
 * drop an acknowledged sibling.
 */
export interface Dot {
  readonly actor: string;
  /** A hybrid clock timestamp in µs since 1970, or a ballot for `PI`. */
  readonly counter: number;
}

/**
 * Returns the actor that mints a key's dots on a replica. `emptied` counts how often the row was cleared.
 *
 * A version vector entry covers everything that its actor has minted so far. A row whose versions were handed over and
 * removed no longer has that history, so it continues as a new actor.
 */
export function actorOf(incarnation: string, emptied = 0): string {
  return emptied === 0 ? incarnation : `${incarnation}~${emptied}`;
}

/** Returns the incarnation whose change log records the actor's dots. */
export function incarnationOf(actor: string): string {
  return actor.split('~', 1)[0] ?? actor;
}

/** The virtual actor of all consensus writes. Sharing one actor orders them totally. */
export const PI = 'pi';

export function formatDot(dot: Dot): string {
  return `${dot.actor}:${dot.counter}`;
}

/** Orders dots by counter, then by actor. Use it for deterministic tie-breaks; it does not imply causality. */
export function compareDots(a: Dot, b: Dot): number {
  return a.counter - b.counter || (a.actor < b.actor ? -1 : a.actor > b.actor ? 1 : 0);
}
