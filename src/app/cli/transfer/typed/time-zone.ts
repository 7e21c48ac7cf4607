import { LRUCache } from 'lru-cache';
import { UsageError } from '../../args.ts';

const dayMs = 86_400_000;

/** Converts the local times of a zone such as `Europe/Berlin` or `+02:00` to instants. */
export class TimeZone {
  readonly name: string;
  readonly #format: Intl.DateTimeFormat;
  /** The offset at the start of each UTC day. `Intl` takes longer for one time than the rest of a row does. */
  readonly #offsets = new LRUCache<number, number>({
    max: 50_000,
    memoMethod: (day) => this.#offsetAt(day * dayMs),
  });

  constructor(name: string) {
    this.name = name;
    try {
      this.#format = new Intl.DateTimeFormat('en-US', {
        timeZone: name,
        timeZoneName: 'longOffset',
      });
    } catch {
      throw new UsageError(
        `--time-zone must be a zone such as UTC, Europe/Berlin or +02:00; got "${name}".`,
      );
    }
  }

  /**
   * Returns the instant of a local time, which is given as if it were UTC. A time that the clocks skip or repeat has
   * two, one for the offset on each side of the change, and the earlier comes first.
   */
  instantsOf(localMs: number): { readonly instants: readonly number[]; readonly isGap: boolean } {
    const day = Math.floor(localMs / dayMs);
    const [before, after] = [this.#offsets.memo(day - 1), this.#offsets.memo(day + 2)];
    if (before === after) return { instants: [localMs - before], isGap: false };
    const both = [localMs - Math.max(before, after), localMs - Math.min(before, after)];
    const valid = both.filter((instant) => instant + this.#offsetAt(instant) === localMs);
    return { instants: valid.length === 0 ? both : valid, isGap: valid.length === 0 };
  }

  /** Returns the day, in ISO 8601, whose local midnight is this instant. */
  dayStartingAt(instantMs: number): string | undefined {
    const earlier = Math.floor(instantMs / dayMs) * dayMs;
    const midnight = [earlier, earlier + dayMs].find((localMs) =>
      this.instantsOf(localMs).instants.includes(instantMs),
    );
    return midnight === undefined ? undefined : new Date(midnight).toISOString().split('T')[0];
  }

  #offsetAt(instantMs: number): number {
    return parseOffset(this.#format.format(instantMs).split('GMT')[1] ?? '');
  }
}

/** Converts an offset such as `+02`, `-0530` or `+00:53:28` to ms. Text without a sign is UTC. */
export function parseOffset(text: string): number {
  const [, sign, hours = 0, minutes = 0, seconds = 0] =
    /([+\-\u2212])(\d\d?):?(\d\d)?:?(\d\d)?$/.exec(text) ?? [];
  const ms = 1_000 * (Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds));
  return sign === '+' ? ms : -ms;
}
