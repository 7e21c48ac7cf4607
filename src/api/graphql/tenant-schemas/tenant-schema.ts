import {
  getOperationAST,
  Kind,
  visit,
  type OperationDefinitionNode,
  type DocumentNode,
  type GraphQLError,
  type GraphQLSchema,
} from 'graphql';
import { StoreError } from '../../../base/errors.ts';
import type { Steps } from '../../../base/runtime/time-slices.ts';
import type { PushedSchema } from '../../../data/schemas/pushes/schema-records.ts';
import type { Role } from '../../../security/tenancy/principal.ts';
import { measureDocument, sizeKeyOf, type DocumentMetrics } from '../documents/document-metrics.ts';
import { validateDocument } from '../documents/documents.ts';
import { typedSizing, type Sizing } from '../documents/field-sizes.ts';
import { createRunner, type Runner } from '../execution/runner.ts';
import { acceptHostContext } from '../extensions/host-context.ts';
import { servedApi, type Api, type ServedApi } from '../models/endpoints/served-api.ts';
import { buildModelSchema, createModelSchema } from '../models/model-schema.ts';
import { createVisibleSchemas, type VisibleSchemas } from '../visible-schema.ts';
import {
  estimateDocumentBytes,
  estimateRoleBytes,
  estimateSchemaBytes,
  estimateWriteBytes,
} from './estimated-size.ts';
import { meterBatches, meterListRelations } from './list-relations.ts';
import { withFormerRelations } from '../models/endpoints/former-relations.ts';
import { FormerInputs, type Adapted } from '../models/endpoints/former-inputs.ts';

type Variables = Readonly<Record<string, unknown>>;

interface Inputs {
  readonly document: DocumentNode;
  readonly operationName?: string | null | undefined;
  readonly variables: Variables;
}

/** Each is validated separately, with the fragments that it uses. */
const maxAdaptedOperations = 8;

export interface TenantSchemaOptions {
  readonly introspection: 'everything' | 'by role';
  readonly compiled: boolean;
  /** Whether resolvers can be called with Yoga's context. */
  readonly isExtended: boolean;
  /** The gateway's limit on the cost of an operation. */
  readonly maxCost: number;
  /** The memory that one schema may take. */
  readonly maxBytes: number;
  /** Called after `bytes` has changed. */
  readonly onResize: (resized: TenantSchema) => void;
}

export type Source = Pick<TenantSchema, 'tenant' | 'api' | 'base' | 'pushed'>;

/** The results that are derived from a schema on demand. They are dropped together. */
interface Derived {
  readonly runner: Runner;
  readonly errors: WeakMap<DocumentNode, readonly GraphQLError[]>;
  /** The last result that had a `sizeKeyOf`. */
  readonly metrics: WeakMap<DocumentNode, { size: DocumentMetrics; key: string }>;
  readonly documents: WeakMap<DocumentNode, Map<string, DocumentNode>>;
  readonly adapted: WeakMap<DocumentNode, Map<OperationDefinitionNode, Adapted>>;
  documentBytes: number;
}

/** Beyond this, a tenant's derived results start over, so that its documents cannot evict other tenants' schemas. */
const maxDocumentBytes = 4 * 1_048_576;

/**
 * One version of one tenant's executable schema at one endpoint, with everything that is derived from it.
 *
 * Parsed documents are shared between tenants. Results about them are therefore kept in this object's weak maps and
 * never with `memoize`, which would store them on the document and outlive the schema.
 */
export class TenantSchema {
  readonly tenant: string;
  readonly api: Api;
  /** The gateway's schema, or a plugin's replacement for it. */
  readonly base: GraphQLSchema;
  readonly pushed: PushedSchema;
  /** `base` and the pushed models, with the names that they have in `schema`. */
  readonly served: ServedApi;
  readonly schema: GraphQLSchema;
  readonly isFallback: boolean;
  readonly visible: VisibleSchemas;
  /**
   * The part of `bytes` that is charged, but for which no schema is refused. An upgrade adds upserts and batches to
   * stored schemas, and must not stop one from being served.
   */
  readonly exemptBytes: number;
  readonly #options: TenantSchemaOptions;
  readonly #sizing: Sizing;
  readonly #inputs: FormerInputs;
  readonly #schemaBytes: number;
  readonly #measuredAs = new WeakMap<DocumentNode, DocumentNode>();
  #roleBytes = 0;
  #maxRoleBytes: number | undefined;
  #derived: Derived;
  /** The variant of `withFormerRelations`, once it is needed. Null if there is none, or no room for it. */
  #fallback: TenantSchema | null | undefined;

  constructor(
    source: Source,
    options: TenantSchemaOptions,
    parts: Partial<Pick<TenantSchema, 'served' | 'schema' | 'isFallback'>> = {},
  ) {
    const { pushed } = source;
    this.tenant = source.tenant;
    this.api = source.api;
    this.base = source.base;
    this.pushed = pushed;
    this.#options = options;
    this.served = parts.served ?? servedApi(this.api, this.base, pushed.compiled);
    this.isFallback = parts.isFallback ?? false;
    const { base, compiled } = this.served;
    this.schema = parts.schema ?? createModelSchema(base, compiled);
    this.#inputs = new FormerInputs(this.schema, compiled.models);
    this.#sizing = typedSizing(this.schema, base, compiled);
    const costOptions = { sizing: this.#sizing, maxCost: options.maxCost };
    meterListRelations(this.schema, compiled, costOptions);
    meterBatches(this.schema, this.served, costOptions);
    if (options.isExtended) acceptHostContext(this.schema, base);
    this.#schemaBytes = estimateSchemaBytes(this.schema, base, pushed);
    this.exemptBytes = estimateWriteBytes(this.schema, this.served);
    this.visible = createVisibleSchemas(options.introspection, (roleSchema) => {
      const bytes = estimateRoleBytes(roleSchema);
      if (this.bytes + bytes > options.maxBytes) this.#dropRoles();
      this.#roleBytes += bytes;
      options.onResize(this);
    });
    this.#derived = this.#createDerived();
  }

  /** Like the constructor, but can pause. */
  static *build(source: Source, options: TenantSchemaOptions): Steps<TenantSchema> {
    const served = servedApi(source.api, source.base, source.pushed.compiled);
    yield;
    const schema = yield* buildModelSchema(served.base, served.compiled);
    yield;
    return new TenantSchema(source, options, { served, schema });
  }

  /** The estimated memory use. It never shrinks when a document is garbage collected, so it errs on the high side. */
  get bytes(): number {
    const { documentBytes } = this.#derived;
    return this.#schemaBytes + this.#roleBytes + documentBytes + (this.#fallback?.bytes ?? 0);
  }

  get runner(): Runner {
    return this.#derived.runner;
  }

  /** See `VisibleSchemas.prepare`. Throws LIMIT_EXCEEDED if there is no room for even one role's schema. */
  prepareRole(role: Role): Steps<void> | undefined {
    const steps = this.visible.prepare(this.schema, role);
    if (!steps) return undefined;
    const { maxBytes } = this.#options;
    this.#maxRoleBytes ??= estimateRoleBytes(this.schema);
    const bytes = this.#schemaBytes + (this.#fallback?.bytes ?? 0) + this.#maxRoleBytes;
    const copies = this.#fallback ? 3 : 2;
    if (bytes - copies * this.exemptBytes <= maxBytes) return steps;
    throw schemaTooLargeError(
      'answer introspection or explain an invalid document',
      bytes,
      maxBytes,
    );
  }

  #dropRoles(): void {
    this.visible.dropRoles();
    this.#roleBytes = 0;
  }

  /** Returns this schema, unless the document is valid only with the earlier names of related models. */
  variantFor(document: DocumentNode): TenantSchema {
    if (this.validate(document).length === 0) return this;
    return this.fallback?.validate(document).length === 0 ? this.fallback : this;
  }

  get fallback(): TenantSchema | undefined {
    if (this.#fallback === undefined) {
      const maxBytes = this.#options.maxBytes / 2;
      const compiled =
        this.#schemaBytes - this.exemptBytes > maxBytes
          ? undefined
          : withFormerRelations(this.served.compiled);
      const options = { ...this.#options, maxBytes, onResize: () => this.#options.onResize(this) };
      if (compiled && this.bytes > maxBytes) this.#dropRoles();
      this.#fallback = compiled
        ? new TenantSchema(this, options, {
            served: { ...this.served, compiled },
            isFallback: true,
          })
        : null;
    }
    return this.#fallback ?? undefined;
  }

  validate(document: DocumentNode): readonly GraphQLError[] {
    const cached = this.#derived.errors.get(document);
    if (cached) return cached;
    if (this.#derived.documentBytes > maxDocumentBytes) this.#derived = this.#createDerived();
    const found = validateDocument(this.schema, document);
    const errors = found.length > 0 && this.#isValidIfAdapted(document) ? [] : found;
    this.#derived.errors.set(document, errors);
    this.#derived.documentBytes += estimateDocumentBytes(document, errors);
    this.#options.onResize(this);
    return errors;
  }

  #isValidIfAdapted(document: DocumentNode): boolean {
    const operations = document.definitions.filter(
      (node) => node.kind === Kind.OPERATION_DEFINITION,
    );
    if (operations.length > maxAdaptedOperations || !this.#inputs.mayAffect(document)) return false;
    const adapted = operations.map((operation) => this.#adapted(document, operation));
    return (
      adapted.some(({ isChanged }) => isChanged) &&
      adapted.every((one) => validateDocument(this.schema, one.document).length === 0)
    );
  }

  /** Gives a valid operation's inputs their current types. Call it before executing the operation. */
  adapt<Given extends Inputs>(given: Given): Given {
    const operation =
      this.#inputs.mayAffect(given.document) &&
      getOperationAST(given.document, given.operationName);
    if (!operation) return given;
    const { document, isChanged, variables } = this.#adapted(given.document, operation);
    return { ...given, ...(isChanged && { document }), variables: variables(given.variables) };
  }

  #adapted(document: DocumentNode, operation: OperationDefinitionNode): Adapted {
    const all = this.#derived.adapted.get(document) ?? new Map<OperationDefinitionNode, Adapted>();
    const cached = all.get(operation);
    if (cached) return cached;
    const adapted = this.#inputs.adapt(document, operation);
    this.#derived.adapted.set(document, all.set(operation, adapted));
    this.#derived.documentBytes += estimateDocumentBytes(document, []);
    return adapted;
  }

  /** Caches a document that is derived from `source`. `key` must name everything else that `build` depends on. */
  derive(source: DocumentNode, key: string, build: () => DocumentNode): DocumentNode {
    const cached = this.#derived.documents.get(source)?.get(key);
    if (cached) return cached;
    const { kind, definitions } = build();
    let tokenCount = 0;
    visit(
      { kind, definitions },
      {
        Name: () => {
          tokenCount++;
        },
      },
    );
    const document = { kind, definitions, tokenCount };
    if (this.#derived.documentBytes > maxDocumentBytes) this.#derived = this.#createDerived();
    const { documents } = this.#derived;
    const variants = documents.get(source) ?? new Map<string, DocumentNode>();
    documents.set(source, variants.set(key, document));
    this.#derived.documentBytes += 2 * key.length + estimateDocumentBytes(document, []);
    this.#options.onResize(this);
    return document;
  }

  /** Gives a document the size of another that reads the same records, so that both pass the same limits. */
  measureAs(document: DocumentNode, other: DocumentNode): void {
    this.#measuredAs.set(document, other);
  }

  measure(given: DocumentNode, variables: Variables): DocumentMetrics {
    const document = this.#measuredAs.get(given) ?? given;
    const cached = this.#derived.metrics.get(document);
    if (cached && cached.key === sizeKeyOf(cached.size, variables)) return cached.size;
    const size = measureDocument(document, variables, this.#sizing);
    const key = sizeKeyOf(size, variables);
    if (key !== undefined) this.#derived.metrics.set(document, { size, key });
    return size;
  }

  #createDerived(): Derived {
    this.visible.clear();
    return {
      runner: createRunner(this.visible, this.schema, this.#options.compiled),
      errors: new WeakMap(),
      metrics: new WeakMap(),
      documents: new WeakMap(),
      adapted: new WeakMap(),
      documentBytes: 0,
    };
  }
}

export function schemaTooLargeError(task: string, bytes: number, maxBytes: number): StoreError {
  const limit = Math.floor(maxBytes);
  const message = `The tenant's schema is too large for this gateway to ${task}: that needs about ${bytes} bytes of memory (limit ${limit}). Remove some models or fields, or give the gateway a larger heap.`;
  return new StoreError('LIMIT_EXCEEDED', message, { limit, retryable: false });
}
