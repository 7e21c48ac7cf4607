import type { RecordState } from '../../sync/record-state.ts';
import type { SyncData } from '../../sync/sync-data.ts';
import type { Transport } from '../../sync/transport.ts';
import type { CatalogSource } from '../catalog-source.ts';
import type { ComputedValues } from '../data/computed-values.ts';
import type { AcceptOptions, Response } from '../data/response-reader.ts';
import type { Summaries } from '../data/summaries.ts';
import type { Request } from '../documents/selections.ts';
import type { Model, ModelCatalog, Values } from '../schema/catalog.ts';
import type { ModelList } from '../schema/list-spec.ts';
import type { ModelDemand } from './demand.ts';
import type { Site } from './parts.ts';

/** The parts of a user's typed data that reads and subscriptions need. */
export interface ModelHost {
  readonly data: SyncData<Values>;
  readonly transport: Transport;
  readonly catalog: ModelCatalog;
  readonly source: CatalogSource;
  readonly selections: { signatureOf(model: Model): string };
  readonly summaries: Summaries;
  readonly computed: ComputedValues;
  readonly demand: ModelDemand;
  noteFeedSchema(version: number, digest: string | undefined): void;
  extend(request: Request): Request;
  accept(request: Request, response: Response, options: AcceptOptions): unknown;
  noteRefusal(site: Site): void;
  levelsOf(owner: ModelList | string): unknown[];
  siteOf(record: RecordState<Values>): Site | undefined;
}
