import { isEmptySchema } from '../../../src/data/models/empty-schema.ts';
import type { SchemaProblem } from '../../../src/data/models/model.ts';
import { changedWrites, type WriteLines } from '../../../src/data/models/write-summary.ts';
import { isUncertain, RequestError, type Send } from '../api/client.ts';
import {
  PushedSchemaDocument,
  PushSchemaDocument,
  WritePlansDocument,
  type PushSchemaMutation,
} from '../api/operations.generated.ts';

type Payload = PushSchemaMutation['pushSchema'];
export type Changes = Payload['changes'];

/** A schema file and its version. A draft has the version that it replaces. Version 0 means that there is none. */
export interface Schema {
  readonly version: number;
  readonly sdl: string;
  /** Set in a draft that is the unchanged file of this earlier version. */
  readonly fromVersion?: number | undefined;
}

export interface Problem extends SchemaProblem {
  /** Some of the stored records that do not fit. */
  readonly ids?: readonly string[];
  readonly hasMore?: boolean;
}

export type Outcome =
  | {
      readonly kind: 'plan';
      readonly changes: Changes;
      readonly warnings?: readonly Problem[];
      /** Only the levels that change. */
      readonly writes?: WriteLines;
      readonly isRevised?: true;
    }
  | { readonly kind: 'problems'; readonly problems: readonly Problem[] }
  | { readonly kind: 'conflict'; readonly latest: Schema }
  | {
      readonly kind: 'pushed';
      readonly schema: Schema;
      readonly building: Payload['building'];
      readonly preparing?: readonly string[];
    };

export const noSchema: Schema = { version: 0, sdl: '' };

/** Runs every check and changes nothing. Throws RequestError. */
export function previewSchema(send: Send, draft: Schema): Promise<Outcome> {
  // A dry run needs `force` only to plan an empty schema.
  return sendPush(send, draft, { dryRun: true, force: true });
}

/** Pushes a draft whose plan the administrator has accepted. Returns a new plan if that one is out of date. */
export async function pushSchema(send: Send, draft: Schema, accepted: Changes): Promise<Outcome> {
  const force = isEmptySchema(draft.sdl) || accepted.some(({ breaking }) => breaking);
  if (force) {
    // Keyspaces can change without a new schema version, and `force` would allow any breaking change.
    const latest = await previewSchema(send, draft);
    if (latest.kind !== 'plan') return latest;
    if (JSON.stringify(latest.changes) !== JSON.stringify(accepted))
      return { ...latest, isRevised: true };
  }
  return sendPush(send, draft, { dryRun: false, force });
}

async function sendPush(
  send: Send,
  { sdl, version: expectedVersion, fromVersion }: Schema,
  options: { readonly dryRun: boolean; readonly force: boolean },
): Promise<Outcome> {
  try {
    const variables = { sdl, expectedVersion, ...options, ...(fromVersion && { fromVersion }) };
    const response = await send(PushSchemaDocument, variables);
    const { version, changes, warnings, building, preparing } = response.pushSchema;
    if (!options.dryRun) return { kind: 'pushed', schema: { version, sdl }, building, preparing };
    const before = version === 0 ? null : (await send(WritePlansDocument, {})).pushedSchema;
    return { kind: 'plan', changes, warnings, writes: changedWrites(before, response.pushSchema) };
  } catch (error) {
    // An interrupted push is resumed by the gateway, so it must not be reported as refused.
    if (!(error instanceof RequestError) || isUncertain(error)) throw error;
    const { problems, changes } = error.details as { problems?: Problem[]; changes?: Changes };
    if (problems) return { kind: 'problems', problems };
    if (changes) return { kind: 'plan', changes, isRevised: true };
    if (error.code !== 'CONFLICT') throw error;
    const latest = (await send(PushedSchemaDocument, {})).pushedSchema ?? noSchema;
    if (latest.version === expectedVersion) throw error;
    // The schema already equals the draft if only the response to an earlier push was lost.
    if (latest.sdl === sdl) return { kind: 'pushed', schema: latest, building: [] };
    return { kind: 'conflict', latest };
  }
}
