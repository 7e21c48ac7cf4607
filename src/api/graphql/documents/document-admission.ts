import { createHash } from 'node:crypto';
import { GraphQLError } from 'graphql';
import { badInput, StoreError } from '../../../base/errors.ts';
import { tenantNameOf, type Principal } from '../../../security/tenancy/principal.ts';
import { PersistedQueryCache, type PersistedQueryLimits } from './persisted-query-cache.ts';
import type { AdmittedSource, Documents } from './documents.ts';

/** Whether trusted documents are disabled, optional, or the only documents that can run. `exact` also derives no reads from them. */
export type TrustMode = 'off' | 'allowed' | 'required' | 'exact';

const isRequired = (mode: TrustMode): boolean => mode === 'required' || mode === 'exact';

export interface DocumentPolicy {
  readonly trusted: TrustMode;
  /** Overrides of `trusted`, by tenant name. */
  readonly tenants?: Readonly<Record<string, TrustMode>> | undefined;
  /** Trusted documents by id. */
  readonly documents?: ReadonlyMap<string, string> | undefined;
  /** Limits for automatic persisted queries. Undefined disables them. */
  readonly automatic?: PersistedQueryLimits | undefined;
}

/** The unvalidated request parameters that identify a document. */
export interface DocumentRequest {
  readonly query?: unknown;
  readonly documentId?: unknown;
  readonly extensions?: unknown;
}

/** Resolves a request's query, document id or hash to the text to run. All transports use it. */
export interface DocumentAdmission {
  /**
   * Returns undefined if the request specifies no document. Throws BAD_USER_INPUT, FORBIDDEN, a parse error, or a
   * PERSISTED_QUERY_* error, which makes Apollo Client resend the full text.
   */
  admit(request: DocumentRequest, principal: Principal): AdmittedSource | undefined;
}

const hashPattern = /^[0-9a-f]{64}$/;
const maxIdLength = 256;

/** Throws if a trusted document is invalid, so that the gateway fails at startup. */
export function createDocumentAdmission(
  documents: Documents,
  policy: DocumentPolicy,
): DocumentAdmission {
  const trusted = policy.documents ?? new Map<string, string>();
  for (const [id, text] of trusted) checkTrusted(documents, id, text);
  const byHash = new Map([...trusted.values()].map((text) => [hashOf(text), text]));
  const persistedQueries = policy.automatic && new PersistedQueryCache(policy.automatic);

  function resolveDocumentId(id: unknown, mode: TrustMode): string {
    if (typeof id !== 'string' || id.length > maxIdLength)
      throw badInput('"documentId" must be a string of at most 256 characters.', 'documentId');
    const hash = id.startsWith('sha256:') ? id.slice(7) : '';
    const text = mode === 'off' ? undefined : (trusted.get(id) ?? byHash.get(hash));
    if (text !== undefined) return text;
    const reason =
      mode === 'off' ? 'trusted documents are not enabled' : 'no trusted document has this id';
    throw badInput(`Cannot run document "${id.slice(0, 80)}": ${reason}.`, 'documentId');
  }

  function resolveQuery(
    query: string | undefined,
    hash: string | undefined,
    caller: Caller,
  ): string | undefined {
    const { mode, tenant } = caller;
    if (query === undefined) {
      if (hash === undefined) return undefined;
      const trustedText = mode === 'off' ? undefined : byHash.get(hash);
      // In `required` mode, previously cached queries must not bypass the trusted list.
      const cachedText = isRequired(mode) ? undefined : persistedQueries?.get(tenant, hash);
      const text = trustedText ?? cachedText;
      if (text !== undefined) return text;
      throw mode === 'off' && !persistedQueries ? notSupportedError() : notFoundError();
    }
    if (hash !== undefined && hashOf(query) !== hash)
      throw badInput('"sha256Hash" does not match the SHA-256 hash of "query".', sha256Hash);
    if (hash !== undefined && persistedQueries && !isRequired(mode)) {
      documents.parse(query as AdmittedSource); // throws, so unparsable text is never cached
      persistedQueries.set(tenant, hash, query);
    }
    return query;
  }

  return {
    admit(request, { tenant, role }) {
      const { query, documentId } = request;
      const mode = modeFor({ tenant, role }, policy);
      if (mode === 'exact') refuseWiderReads(request);
      const hash = persistedHashOf(request.extensions);
      if (documentId !== undefined && documentId !== null) {
        if (hasText(query) || hash !== undefined)
          throw badInput(
            '"documentId" cannot be combined with "query" or a persisted query hash.',
            'documentId',
          );
        return resolveDocumentId(documentId, mode) as AdmittedSource;
      }
      const text = resolveQuery(hasText(query) ? query : undefined, hash, { mode, tenant });
      if (
        text !== undefined &&
        isRequired(mode) &&
        !byHash.has(hashOf(text)) &&
        !isBuiltIn(text, request, mode)
      )
        throw untrustedError(text);
      return text as AdmittedSource | undefined;
    },
  };
}

function modeFor(
  { tenant, role }: Pick<Principal, 'tenant' | 'role'>,
  { trusted, tenants = {} }: DocumentPolicy,
): TrustMode {
  const name = tenantNameOf(tenant);
  const configured = Object.hasOwn(tenants, name) ? (tenants[name] ?? trusted) : trusted;
  // Operators are exempt: they have full access anyway, and the CLI sends its own documents.
  return isRequired(configured) && role === 'OPERATOR' ? 'allowed' : configured;
}

interface Caller {
  readonly mode: TrustMode;
  readonly tenant: string;
}

const sha256Hash = 'extensions.persistedQuery.sha256Hash';

/** An empty query counts as missing, because WebSocket messages use it along with a document id. */
function hasText(query: unknown): query is string {
  return typeof query === 'string' && query !== '';
}

function persistedHashOf(extensions: unknown): string | undefined {
  if (typeof extensions !== 'object' || extensions === null) return undefined;
  if (!Object.hasOwn(extensions, 'persistedQuery')) return undefined;
  const { persistedQuery } = extensions as { persistedQuery: unknown };
  if (persistedQuery === undefined || persistedQuery === null) return undefined;
  const { version, sha256Hash: hash } = persistedQuery as Record<string, unknown>;
  if (version !== 1)
    throw badInput(
      'Unsupported persisted query version. Use version 1.',
      'extensions.persistedQuery',
    );
  if (typeof hash === 'string' && hashPattern.test(hash)) return hash;
  throw badInput('"sha256Hash" must be 64 lowercase hexadecimal digits.', sha256Hash);
}

function checkTrusted(documents: Documents, id: string, text: string): void {
  try {
    const [error] = documents.validateForAnyTenant(documents.parse(text as AdmittedSource));
    if (error) throw error;
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new Error(`Trusted document "${id}" is invalid: ${reason}`, { cause: error });
  }
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/**
 * Recognizes the client's two queries that read no data. A client without the extension must not learn the models,
 * because it would then rewrite the application's documents, and have them refused.
 */
function isBuiltIn(text: string, { extensions }: DocumentRequest, mode: TrustMode): boolean {
  const compact = text.length < 200 ? text.replace(/\s+/g, ' ') : '';
  if (compact === 'query JoinSession { __typename }') return true;
  return (
    mode !== 'exact' && modelsQuery.test(compact) && 'quorate' in (Object(extensions) as object)
  );
}

const modelsQuery =
  /^query QuorateModels \{ models(: _models)? \{ version models (__typename )?\} \}$/;

function refuseWiderReads({ extensions }: DocumentRequest): void {
  const { quorate } = Object(extensions) as { quorate?: unknown };
  if (Object.keys(Object(quorate) as object).every((name) => name === 'resume')) return;
  throw new StoreError(
    'FORBIDDEN',
    'This tenant runs its trusted documents exactly as they are listed, and so refuses "extensions.quorate". Use quorateLink instead of connect, or ask an operator to set "documents.trusted" to "required".',
    { field: 'extensions.quorate' },
  );
}

function untrustedError(text: string): StoreError {
  const [, name] = /\b(?:query|mutation|subscription) (\w{1,80})/.exec(text) ?? [];
  const subject = name ? `the operation "${name}"` : 'this document';
  const message = `This tenant can run only trusted documents. Pass a "documentId", or ask an operator to add the exact text of ${subject} to the trusted list.`;
  // An application does not have the text of the operations that its hooks send.
  const isShown = name?.startsWith('Quorate') && text.length <= 4_096;
  return new StoreError('FORBIDDEN', message, {
    field: 'query',
    ...(isShown && { document: text }),
  });
}

/** Apollo Client matches on these exact messages and codes. */
function notFoundError(): GraphQLError {
  const extensions = { code: 'PERSISTED_QUERY_NOT_FOUND' };
  return new GraphQLError('PersistedQueryNotFound', { extensions });
}

function notSupportedError(): GraphQLError {
  const extensions = { code: 'PERSISTED_QUERY_NOT_SUPPORTED' };
  return new GraphQLError('PersistedQueryNotSupported', { extensions });
}
