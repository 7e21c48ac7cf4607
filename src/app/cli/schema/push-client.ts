import { readFileSync } from 'node:fs';
import { decodeText, findInvalidUtf8, normalizeSpaces } from '../../../base/config/text-file.ts';
import type { SchemaProblem } from '../../../data/models/model.ts';
import type { WriteLines } from '../../../data/models/write-summary.ts';
import type { PushChange, PushResult } from '../../../data/schemas/pushes/push-api.ts';
import type { ModelProblem } from '../../../data/service/records/stored-data.ts';
import type { WritePlans } from '../../../data/schemas/pushes/write-plan.ts';
import {
  newField,
  queryGateway,
  RejectedError,
  type GatewayAddress,
} from '../client/graphql-client.ts';
import { withRetries } from '../client/retry.ts';
import type { CliContext } from '../context.ts';
import { checkInputFile } from '../file-paths.ts';

export interface PushVariables {
  readonly sdl: string;
  readonly dryRun?: boolean;
  readonly force: boolean;
  readonly expectedVersion?: number | undefined;
  readonly fromVersion?: number | undefined;
}

export type FileProblem = SchemaProblem & Pick<ModelProblem, 'ids' | 'hasMore'>;

/** An older gateway returns no `warnings` and no plans of writes. */
export type PushResponse = Omit<PushResult, keyof WritePlans> &
  Partial<WritePlans> & { readonly warnings?: readonly SchemaProblem[] };

/** `changes` is the plan of a push that was refused because it needs `force`. */
export type PushRefusal =
  | { readonly problems: readonly FileProblem[] }
  | { readonly changes: readonly PushChange[] };

/** Line endings are normalized, so that checkouts on different systems push the same text. */
export function readSchemaFile(file: string): string {
  checkInputFile(file, `the schema file ${file}`);
  const text = normalizeSpaces(decodeText(readFileSync(file)).replace(/\r\n?/g, '\n'));
  const position = findInvalidUtf8(text);
  if (position === undefined) return text;
  throw new Error(`${file}:${position}: The text is not valid UTF-8. Save the file as UTF-8.`);
}

const mutation = `mutation ($sdl: String!, $dryRun: Boolean, $force: Boolean, $expectedVersion: Int) {
  pushSchema(sdl: $sdl, dryRun: $dryRun, force: $force, expectedVersion: $expectedVersion) {
    version applied changes { description breaking } building { keyspace name }
    ${newField('warnings', 'message hint line column')}
    ${newField('writes', 'model operation level summary fix')}
    ${newField('upserts', 'model level summary fix')}
    ${newField('cutOffLookups', 'model keyspace summary fix')}
    ${newField('preparing')}
  }
}`;

const mutationFromVersion = mutation
  .replace('(', '($fromVersion: Int, ')
  .replace('pushSchema(', 'pushSchema(fromVersion: $fromVersion, ');

async function requestPush(address: GatewayAddress, { fromVersion, ...variables }: PushVariables) {
  type Response = { pushSchema: PushResponse };
  try {
    if (fromVersion !== undefined)
      return await queryGateway<Response>(address, mutationFromVersion, {
        ...variables,
        fromVersion,
      });
  } catch (error) {
    // A gateway without this argument gives every returning name its earlier data anyway.
    const isOlder = error instanceof RejectedError && error.code === 'GRAPHQL_VALIDATION_FAILED';
    if (!isOlder) throw error;
  }
  return queryGateway<Response>(address, mutation, variables);
}

/** Retries transient failures, which is safe because a push is idempotent. */
export async function sendPush(
  address: GatewayAddress,
  variables: PushVariables,
  { random }: Pick<CliContext, 'random'>,
): Promise<{ readonly pushSchema: PushResponse } | { readonly refused: PushRefusal }> {
  const send = () => requestPush(address, variables);
  try {
    return await withRetries(send, { ...address, random, advice: 'Push again to complete it.' });
  } catch (error) {
    const refused = error instanceof RejectedError && refusalOf(error.extensions);
    if (refused) return { refused };
    throw error;
  }
}

/** Returns undefined if an error with these details is not about the file. */
export function refusalOf(details: unknown): PushRefusal | undefined {
  const { problems, changes } = (details ?? {}) as {
    problems?: readonly FileProblem[];
    changes?: readonly PushChange[];
  };
  return problems ? { problems } : changes && { changes };
}

/** The tenant that a push goes to, as it is before the push. */
export interface PushTarget {
  readonly tenant?: string | undefined;
  readonly url?: string;
  readonly plans?: Partial<WriteLines> | null;
}

const targetQuery = `{ tenant { name } pushedSchema { version
  ${newField('writes', 'model operation summary fix')}
  ${newField('upserts', 'model summary fix')}
  ${newField('cutOffLookups', 'model summary fix')}
} }`;
const targetTimeoutMs = 10_000;

/** Never rejects, because the push itself reports any failure better. */
export function readTarget(address: GatewayAddress): Promise<PushTarget> {
  type Response = { tenant: { name: string }; pushedSchema: Partial<WriteLines> | null };
  const timeoutMs = Math.min(address.timeoutMs, targetTimeoutMs);
  return queryGateway<Response>({ ...address, timeoutMs }, targetQuery, {})
    .then(({ tenant, pushedSchema }) => ({ tenant: tenant.name, plans: pushedSchema }))
    .catch(() => ({}))
    .then((target) => ({ ...target, url: address.url }));
}
