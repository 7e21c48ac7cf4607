export const nsPerMs = 1_000_000n;
export const nsPerSecond = 1_000_000_000n;

/** Timestamps span the years 1 to 9999. */
const minNs = -62_135_596_800n * nsPerSecond;
const endNs = 253_402_300_800n * nsPerSecond;

export class Timestamp {
  readonly kind = 'timestamp';
  /** Nanoseconds since the Unix epoch. */
  readonly ns: bigint;

  constructor(ns: bigint) {
    if (ns < minNs || ns >= endNs) throw new Error('The timestamp is outside the years 1 to 9999.');
    this.ns = ns;
  }

  /** Returns the whole units since the epoch, rounded down even before 1970. */
  floor(unitNs: bigint): bigint {
    return (this.ns - minNs) / unitNs + minNs / unitNs;
  }

  toDate(): Date {
    return new Date(Number(this.floor(nsPerMs)));
  }

  toString(): string {
    return `${this.toDate().toISOString().slice(0, 19)}${fractionOf(this.ns - minNs)}Z`;
  }
}

export class Duration {
  readonly kind = 'duration';
  readonly ns: bigint;

  constructor(ns: bigint) {
    if (BigInt.asIntN(64, ns) !== ns) throw new Error('The duration is longer than 292 years.');
    this.ns = ns;
  }

  toString(): string {
    const [sign, ns] = this.ns < 0n ? ['-', -this.ns] : ['', this.ns];
    return `${sign}${ns / nsPerSecond}${fractionOf(ns)}s`;
  }
}

function fractionOf(ns: bigint): string {
  return `.${String(ns % nsPerSecond).padStart(9, '0')}`.replace(/\.?0*$/, '');
}

const rfc3339 =
  /^(\d{4}-\d\d-(\d\d)T(?:[01]\d|2[0-3]):\d\d:\d\d)(?:\.(\d+))?(?:Z|([+-])([01]\d|2[0-3]):([0-5]\d))$/;

/** Returns nanoseconds since the Unix epoch, or undefined unless the text is an RFC 3339 time within the range. */
export function parseTimestamp(text: string): bigint | undefined {
  const match = rfc3339.exec(text);
  if (!match) return undefined;
  const [, local = '', day, fraction = '', sign, hours = 0, minutes = 0] = match;
  const date = new Date(`${local}Z`);
  // `Date` reads February 30 as March 2.
  if (date.getUTCDate() !== Number(day)) return undefined;
  const offsetMs = (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -60_000 : 60_000);
  const ns =
    BigInt(date.getTime() - offsetMs) * nsPerMs + BigInt(fraction.slice(0, 9).padEnd(9, '0'));
  return ns >= minNs && ns < endNs ? ns : undefined;
}

export const nsPerUnit = {
  h: 3_600n * nsPerSecond,
  m: 60n * nsPerSecond,
  s: nsPerSecond,
  ms: nsPerMs,
  us: 1_000n,
  // The micro sign, and the Greek letter that looks the same.
  '\u00b5s': 1_000n,
  '\u03bcs': 1_000n,
  ns: 1n,
};

const durationPart = /(?=\.?\d)(\d*)(?:\.(\d*))?([nmu\u00b5\u03bc]s|[hms])/gy;
const maxDurationLength = 100;

/** Returns nanoseconds, or undefined unless the text has the form of '1h30m' or '-1.5s'. */
export function parseDuration(text: string): bigint | undefined {
  if (text.length > maxDurationLength) return undefined;
  const parts = text.replace(/^[+-]/, '');
  if (parts === '0') return 0n;
  let [ns, length] = [0n, 0];
  for (const [part, whole = '', fraction = '', unit] of parts.matchAll(durationPart)) {
    const unitNs = nsPerUnit[unit as keyof typeof nsPerUnit];
    ns += (BigInt(whole + fraction) * unitNs) / 10n ** BigInt(fraction.length);
    length += part.length;
  }
  if (length === 0 || length < parts.length) return undefined;
  return text.startsWith('-') ? -ns : ns;
}

/** Parses a date such as '2026-01-31', as the start of that day in UTC. */
export function parseDate(text: string): bigint | undefined {
  return parseTimestamp(`${text}T00:00:00Z`);
}
