import {
  getOperationAST,
  Kind,
  OperationTypeNode,
  type ASTNode,
  type DocumentNode,
  type ExecutionResult,
  type GraphQLSchema,
} from 'graphql';
import { unknownStream, type AuditPage } from '../../security/audit/audit-log.ts';
import type { AuditRecord } from '../../security/audit/audit-record.ts';
import { canReadRecord } from '../../security/audit/visibility.ts';
import { checkInteger } from '../../data/service/request/validation.ts';
import type { BatchItemResult } from '../../data/service/store.ts';
import { StoreError } from '../../base/errors.ts';
import type { Principal } from '../../security/tenancy/principal.ts';
import { mutationTarget } from './audit-target.ts';
import { orUndefined } from './resolvers/arguments.ts';
import type { DocumentAdmission } from './documents/document-admission.ts';
import { isAddedField, isUnderCustomField } from './extensions/custom-fields.ts';
import type { FieldRule } from './field-rules.ts';
import type { RequestContext, Services } from './request-context.ts';
import type { QueryResolvers, Resolvers } from './resolver-types.generated.ts';
import { formatTime } from './resolvers/timestamps.ts';

/** Returns true for mutations that require ADMIN or OPERATOR. They are audited even if they fail. */
export function isAuditedMutation(
  operation: OperationTypeNode,
  rule: FieldRule | undefined,
): boolean {
  const isForAdministrators = rule?.role === 'ADMIN' || rule?.role === 'OPERATOR';
  return operation === OperationTypeNode.MUTATION && isForAdministrators;
}

interface Mutation {
  readonly field: string;
  readonly args: Readonly<Record<string, unknown>>;
}

/** Completes the record of a mutation. `result` is undefined if it failed. */
export type RecordOutcome = (outcome: string, result?: unknown) => Promise<void>;

/** Records that an administrative mutation is about to run. */
export async function recordMutation(
  { audit, principal, tenants }: RequestContext,
  { field, args }: Mutation,
): Promise<RecordOutcome> {
  const eventOf = (result?: unknown) => ({
    action: `Mutation.${field}`,
    target: mutationTarget(args, result),
  });
  // A sign-in stores nothing, and a dead gateway has handed out no token.
  const isSignIn = field === 'createUserToken';
  const started = isSignIn ? undefined : await audit.recordStart(principal, eventOf());
  return async (outcome, result) => {
    // The engine audits FORBIDDEN errors separately.
    if (outcome === 'FORBIDDEN') return started?.withdraw();
    const event = { ...eventOf(result), outcome };
    if (isSignIn) return audit.recordSignIn(principal, event);
    const affectedTenant = await findAffectedTenant(tenants, field, args);
    await audit.recordAction(principal, event, { affectedTenant, started });
  };
}

/** Records only the names of a custom mutation's arguments, because any of the values could be a secret. */
export async function recordCustomMutation(
  { audit, principal }: RequestContext,
  { field, args }: Mutation,
): Promise<RecordOutcome> {
  const names = Object.keys(args).join(',');
  const event = { action: `Mutation.${field}`, target: names === '' ? {} : { arguments: names } };
  const started = await audit.recordStart(principal, event);
  return (outcome) => audit.recordAction(principal, { ...event, outcome }, { started });
}

const rejectionCodes: readonly unknown[] = ['FORBIDDEN', 'UNAUTHENTICATED'];
const targetExtensions = ['keyspace', 'key', 'operation'];

export function recordRejections(
  { audit }: Pick<Services, 'audit'>,
  { document, operationName, principal, base }: AuditedOperation,
  { errors = [] }: ExecutionResult,
): void {
  for (const { extensions, nodes, message, path } of errors) {
    const { code } = extensions;
    if (!rejectionCodes.includes(code)) continue;
    const action = actionOf(getOperationAST(document, operationName)?.operation, nodes?.[0]);
    const named = Object.entries(extensions).filter(
      ([name, value]) => targetExtensions.includes(name) && typeof value === 'string',
    );
    // A custom resolver can build its messages and keys from secret arguments.
    const isCustom =
      isUnderCustomField({ document, operationName, base }, path) || isAddedField(base, nodes?.[0]);
    const target = isCustom
      ? { reason: 'A custom field refused the request.' }
      : { reason: message, ...(Object.fromEntries(named) as Record<string, string>) };
    audit.recordRejection(principal, { action, target, outcome: String(code) });
  }
}

/**
 * Records the items of a bulk write that access rules refused. They are part of a successful result, so
 * `recordRejections` does not see them. One record covers all of them, and names the first.
 */
export function recordRefusedItems(
  { audit, principal }: RequestContext,
  mutation: { field: string; args: Readonly<Record<string, unknown>>; result: unknown },
): void {
  const { field, args, result } = mutation;
  const { results, failed } = (result ?? {}) as Partial<
    Record<'results' | 'failed', readonly BatchItemResult[]>
  >;
  const refused = (results ?? failed)?.flatMap((item) =>
    'error' in item && item.error.code === 'FORBIDDEN' ? [item] : [],
  );
  if (!refused?.[0]) return;
  const { key, error } = refused[0];
  const keyspace = String(args['keyspace']);
  const target = { reason: error.message, keyspace, key, refusedItems: String(refused.length) };
  audit.recordRejection(principal, { action: `Mutation.${field}`, target, outcome: error.code });
}

/** Names the action from the AST node, because the error's path contains client-chosen aliases. */
function actionOf(operation: OperationTypeNode | undefined, node: ASTNode | undefined): string {
  const root = operation === undefined ? 'document' : rootNames[operation];
  return node?.kind === Kind.FIELD ? `${root}.${node.name.value}` : root;
}

const rootNames = { query: 'Query', mutation: 'Mutation', subscription: 'Subscription' } as const;

interface AuditedOperation {
  /** Set for a typed operation: the schema without the tenant's fields. */
  readonly base?: GraphQLSchema | undefined;
  readonly document: DocumentNode;
  readonly operationName: string | undefined;
  readonly principal: Principal;
}

export function auditedAdmission(
  admission: DocumentAdmission,
  { audit }: Pick<Services, 'audit'>,
): DocumentAdmission {
  return {
    admit(request, principal) {
      try {
        return admission.admit(request, principal);
      } catch (error) {
        if (error instanceof StoreError && rejectionCodes.includes(error.code)) {
          const target = { reason: error.message };
          audit.recordRejection(principal, { action: 'document', target, outcome: error.code });
        }
        throw error;
      }
    },
  };
}

/** Returns the stored name of the tenant that a mutation targets, or undefined if it names none. */
async function findAffectedTenant(
  tenants: Services['tenants'],
  field: string,
  args: Readonly<Record<string, unknown>>,
): Promise<string | undefined> {
  try {
    const name = await findTenantName(tenants, field, args);
    return name === undefined ? undefined : (await tenants.tenants.find(name))?.storedName;
  } catch (error) {
    if (error instanceof StoreError) return undefined; // record it only in the caller's stream
    throw error;
  }
}

async function findTenantName(
  { apiKeys }: Services['tenants'],
  field: string,
  args: Readonly<Record<string, unknown>>,
): Promise<string | undefined> {
  const { name, tenant, prefix, input } = args;
  if (field === 'createTenant') return (input as { name: string }).name;
  if (field === 'updateTenant' || field === 'dropTenant') return name as string;
  if (typeof tenant === 'string') return tenant;
  if (field === 'revokeApiKey') return (await apiKeys.find(prefix as string))?.tenant;
  return undefined;
}

const maxPageSize = 500;

/** Only an OPERATOR can read another tenant's log. */
export const auditLog: NonNullable<QueryResolvers['auditLog']> = async (_root, args, context) => {
  const { audit, principal } = context;
  const first = checkInteger('first', args.first, { min: 1, max: maxPageSize }) ?? 50;
  const stream = await resolveStream(orUndefined(args.tenant), context);
  const filter = principal.keyspaces && ((record: AuditRecord) => canReadRecord(principal, record));
  return audit.page(stream ?? principal.tenant, { first, after: orUndefined(args.after), filter });
};

async function resolveStream(
  tenant: string | undefined,
  { principal, tenants }: RequestContext,
): Promise<string | undefined> {
  if (tenant === undefined) return undefined;
  if (principal.role !== 'OPERATOR')
    throw new StoreError('FORBIDDEN', 'Argument "tenant" requires the OPERATOR role.', {
      field: 'tenant',
    });
  if (tenant === unknownStream) return tenant;
  return (await tenants.tenants.find(tenant))?.storedName ?? tenant;
}

export const auditResolvers: Pick<Resolvers, 'AuditRecord' | 'AuditConnection'> = {
  AuditRecord: {
    at: ({ atMs }) => formatTime(atMs),
    lastAt: ({ lastMs }) => formatTime(lastMs),
    tenant: ({ tenant }) => (tenant === '' ? null : tenant),
    role: ({ role }) => role ?? null,
    target: ({ target }) => Object.entries(target).map(([name, value]) => ({ name, value })),
  },
  AuditConnection: {
    nodes: ({ records }: AuditPage) => records,
    pageInfo: ({ hasMore, endCursor }: AuditPage) => ({
      hasNextPage: hasMore,
      hasPreviousPage: false,
      startCursor: null,
      endCursor: endCursor ?? null,
    }),
  },
};
