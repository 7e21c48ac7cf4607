import type { CompiledSchema, Model, SchemaProblem } from '../../models/model.ts';
import type { Caller } from '../../service/store.ts';
import type { SchemaLookup } from './schema-directory.ts';
import type { SchemaVersion } from './schema-history.ts';
import type { RecordCheck } from '../../service/records/stored-data.ts';
import type { WritePlans } from './write-plan.ts';

export interface PushChange {
  readonly description: string;
  readonly breaking: boolean;
}

/** The difference between two schemas, as the GraphQL layer sees it. */
export interface SchemaReview {
  /** The plan for a model whose keyspace is as the previous schema left it. */
  stepsFor(model: string): readonly string[];
  readonly breakingChanges: readonly string[];
  /** Undefined if the stored records need no check. `isUnchecked` means that they were written under another shape. */
  recordCheckFor(model: Model, isUnchecked: boolean): RecordCheck | undefined;
}

export interface PushRequest {
  readonly sdl: string;
  readonly compiled: CompiledSchema;
  readonly expectedVersion: number | undefined;
  readonly dryRun: boolean;
  readonly force: boolean;
  review(previous: CompiledSchema | undefined): SchemaReview;
  /** Throws unless the caller may access the keyspace. */
  authorize(keyspace: string): void;
  locate(model: string): Pick<SchemaProblem, 'line' | 'column'>;
}

export interface PushResult extends WritePlans {
  readonly version: number;
  readonly applied: boolean;
  readonly changes: readonly PushChange[];
  readonly building: readonly { readonly keyspace: string; readonly name: string }[];
}

/** How a push ended after its request had. `note` has no stored values. */
export interface PushEnding {
  readonly outcome: 'OK' | 'CONFLICT' | 'CONTENDED';
  readonly note: string;
}

export interface PushAuthor extends Caller {
  /** A non-secret identifier for the audit log. */
  readonly credential?: string | undefined;
}

export interface SchemaService extends SchemaLookup {
  /** Rejects only with `StoreError`. Its outcome is NONE unless the push had started to store its target. */
  push(caller: PushAuthor, request: PushRequest): Promise<PushResult>;
  /** Returns the kept versions up to `current`, newest first. Throws QUORUM_UNAVAILABLE or READ_TIMEOUT. */
  history(tenant: string, current: number): Promise<readonly SchemaVersion[]>;
  /** Plans the writes of a schema with the tenant's current keyspaces. A region that is cut off uses its last ones. */
  planWrites(caller: Caller, compiled: CompiledSchema): Promise<WritePlans>;
}
