import {
  getArgumentValues,
  getOperationAST,
  getVariableValues,
  OperationTypeNode,
  type ExecutionArgs,
  type ExecutionResult,
  type FieldNode,
} from 'graphql';
import type { Plugin } from 'graphql-yoga';
import { rootFieldsOf } from '../../graphql/documents/selected-fields.ts';
import { requestContextOf, type HostContext } from '../../graphql/extensions/host-context.ts';
import { ruleOfField, type Field } from '../../graphql/field-rules.ts';
import { selectedModels } from '../../graphql/models/selected-models.ts';
import { namedKeyspaces } from '../../graphql/named-keyspaces.ts';
import { hostedOperationOf } from './hosted-operation.ts';
import { needsOwnResponse } from './request-variable.ts';

/** The members in which Envelop's response cache looks for an entity. It adds the first to every selection set. */
const [typeKey, idKey] = ['__responseCacheTypeName', '__responseCacheId'];
/** It is not a GraphQL name, so no field can have it. */
const tagsKey = 'quorate:cache-tags';
/** The cache gives this name a TTL of 0, so that it does not store introspection. */
const unstoredTag = { [typeKey]: 'Query.__schema' };

/**
 * Lets Envelop's response cache invalidate typed queries. The cache drops the responses that share an entity with a
 * mutation's result, but it knows only the IDs of the base schema. IDs would not be enough either, because a write can
 * add a record to any list. So a result names the keyspaces that it depends on as entities, until the cache has seen it.
 *
 * It must come after the operator's plugins and `useExecution`.
 */
export function useCacheTags(): Plugin {
  let hasCache = false;
  return {
    onExecute({ executeFn, setExecuteFn }) {
      setExecuteFn(async (args: ExecutionArgs) => {
        const result = (await executeFn(args)) as ExecutionResult;
        const { data } = result;
        hasCache ||= data?.[typeKey] !== undefined;
        // The cache adds nothing beside `__typename`. A mutation whose data is null may have written.
        const tags = data !== undefined && (hasCache || data?.['__typename']) ? tagsOf(args) : [];
        return tags.length > 0 ? { ...result, data: { ...data, [tagsKey]: tags } } : result;
      });
      return { onExecuteDone: removeTags };
    },
    // A cached result still has them.
    onExecutionResult: removeTags,
  };
}

function removeTags(payload: { result: unknown; setResult(result: ExecutionResult): void }): void {
  const result = payload.result as ExecutionResult | undefined;
  if (!result?.data?.[tagsKey]) return;
  const fields = Object.entries(result.data).filter(([name]) => name !== tagsKey);
  payload.setResult({ ...result, data: fields.length > 0 ? Object.fromEntries(fields) : null });
}

/** Generic reads have their own tag, which generic writes do not clear, because the cache knows their entries' IDs. */
function tagsOf(args: ExecutionArgs): readonly object[] {
  const { schema, document, operationName, contextValue } = args;
  const operation = getOperationAST(document, operationName);
  const root = operation && schema.getRootType(operation.operation);
  if (!root) return [];
  const { principal, preferences } = requestContextOf(contextValue as HostContext);
  const { tenant } = principal;
  const tag = (type: string, id = tenant): object => ({ [typeKey]: type, [idKey]: id });
  const genericTag = (keyspace: string): object => tag('__Keyspace', `${tenant}/${keyspace}`);
  const isWrite = operation.operation === OperationTypeNode.MUTATION;
  const hosted = hostedOperationOf(contextValue);
  // No other request would find this response.
  if (!isWrite && needsOwnResponse(hosted.parsed?.source ?? '', preferences)) return [unstoredTag];
  const definitions = operation.variableDefinitions ?? [];
  const { coerced } = getVariableValues(schema, definitions, args.variableValues ?? {});
  const tags = rootFieldsOf(document, operation).flatMap((node) => {
    const field: Field | undefined = root.getFields()[node.name.value];
    const rule = field && ruleOfField(root.name, field);
    // These may change any model.
    if (isWrite && (rule?.custom || field?.name === 'pushSchema')) return tag('__Tenant');
    if (!field || !rule?.keyspace) return [];
    if (typeof rule.keyspace === 'object')
      return isWrite ? [tag(rule.keyspace.model), genericTag(rule.keyspace.model)] : [];
    const values = argumentsOf(field, node, coerced);
    const keyspaces = values ? namedKeyspaces(rule.keyspace, values) : [];
    return keyspaces.map((keyspace) => (isWrite ? tag(keyspace) : genericTag(keyspace)));
  });
  const served = isWrite ? undefined : hosted.models?.served;
  const models = served ? selectedModels(args, served.compiled.models) : [];
  return models.length > 0 ? [...tags, tag('__Tenant'), ...models.map((name) => tag(name))] : tags;
}

/** Returns undefined if the arguments are invalid. The field has not run then. */
function argumentsOf(field: Field, node: FieldNode, variables?: Record<string, unknown>) {
  try {
    return getArgumentValues(field, node, variables);
  } catch {
    return undefined;
  }
}
