import { readFileSync, writeFileSync } from 'node:fs';
import { RawJson, stringifyResult } from '../../../base/json/raw.ts';
import { parseKeepingText } from '../../../base/json/source.ts';
import { UsageError, integerFlag, stringFlag, type Flags } from '../args.ts';
import { getGatewayAddress } from '../client/action.ts';
import { sendRequest, newField, withNewFields } from '../client/graphql-client.ts';
import { withRetries } from '../client/retry.ts';
import type { CliContext } from '../context.ts';
import { levelNames } from '../specs/options.ts';

export interface SiblingData {
  readonly value: RawJson | null;
  readonly deleted: boolean;
  readonly writtenAt: string;
  /** Absent in responses from older gateways. */
  readonly expiresAt?: string | null;
}

export interface EntryData {
  readonly keyspace: string;
  readonly key: string;
  readonly current: {
    readonly exists: boolean;
    readonly value: RawJson | null;
    readonly inConflict: boolean;
    readonly siblings: readonly SiblingData[];
    readonly context: string;
    readonly updatedAt: string | null;
    readonly expiresAt: string | null;
  };
}

export interface ReceiptData {
  readonly level: string | null;
  readonly replicationFactor: number;
  readonly answered: number;
  readonly elapsedMs: number;
  /** Absent in responses from older gateways. */
  readonly region?: string | null;
  readonly stalenessMs?: number | null;
  /** Absent for transactions. */
  readonly replicas?: readonly {
    readonly replica: string;
    readonly role: string;
    readonly status: string;
  }[];
}

export interface KeyResult {
  readonly entry: EntryData;
  readonly receipt: ReceiptData;
  readonly session: string;
}

export const entryFields = `keyspace key current { exists value inConflict siblings { value deleted writtenAt ${newField('expiresAt')} } context updatedAt expiresAt }`;
export const keyResultFields = `entry { ${entryFields} }
  receipt { level replicationFactor required answered stale repaired hinted elapsedMs ${newField('region')} ${newField('stalenessMs')} replicas { replica role status elapsedMs reason ${newField('region')} } }
  session`;

/** A gateway client bound to the level and session given on the command line. */
export interface DataClient {
  /** Runs one operation. Each `value` in the variables and the result is raw JSON text. */
  readonly request: <T>(query: string, variables: Readonly<Record<string, unknown>>) => Promise<T>;
  /** Returns the `consistency` and `session` variables. */
  readonly commonVariables: () => Readonly<Record<string, unknown>>;
  /** Stores the session token for later requests and commands. Does nothing without a session file. */
  readonly saveSession: (session: string) => void;
}

export function createDataClient(flags: Flags, ctx: CliContext): DataClient {
  const address = getGatewayAddress(flags, ctx);
  const consistency = parseLevel(flags);
  const boundMs = integerFlag(flags, 'max-staleness-ms', { min: 0, max: maxBoundMs });
  const file = stringFlag(flags, 'session', ctx.env['QUORATE_SESSION']);
  let session = file === undefined ? undefined : readSession(file);
  return {
    request: (query, variables) =>
      withNewFields(withBound(query, boundMs), (text) =>
        sendRequest(address, stringifyResult({ query: text, variables }), parseWithRawValues),
      ),
    commonVariables: () => ({ consistency, session }),
    saveSession(token) {
      if (file === undefined) return;
      session = token;
      writeFileSync(file, `${token}\n`, { mode: 0o600 });
    },
  };
}

/** Returns a client that retries transient failures, such as a rate limit between two pages. Only for reads. */
export function createReadClient(flags: Flags, ctx: CliContext): DataClient {
  const options = { ...getGatewayAddress(flags, ctx), random: ctx.random };
  const client = createDataClient(flags, ctx);
  return {
    ...client,
    request: (query, variables) => withRetries(() => client.request(query, variables), options),
  };
}

const maxBoundMs = 3_600_000;

/** Adds the argument to a read only if it is set, because older gateways reject it on `range` and `find`. */
function withBound(query: string, boundMs: number | undefined): string {
  if (boundMs === undefined) return query;
  return query.replace('session: $session', (session) => `${session}, maxStalenessMs: ${boundMs}`);
}

/** Parses `--level`. Returns undefined if the keyspace's default applies. */
export function parseLevel(flags: Flags): string | undefined {
  const text = stringFlag(flags, 'level');
  const level = text?.toUpperCase().replaceAll('-', '_');
  if (level === undefined || levelNames.includes(level)) return level;
  throw new UsageError(`--level must be one of ${levelNames.join(', ')}; got "${text}".`);
}

function readSession(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8').trim() || undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Parses a response, keeping each `value` member as raw JSON text. */
export function parseWithRawValues(response: string): unknown {
  return parseKeepingText(response, 'value', (text) => new RawJson(text));
}
