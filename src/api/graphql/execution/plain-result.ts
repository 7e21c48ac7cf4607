import type { ExecutionResult } from 'graphql';
import type { ObjectPlan, ValuePlan } from './plan.ts';
import { stringifyLeaf, RawJson } from '../../../base/json/raw.ts';

type Data = Record<string, unknown>;

/**
 * The error-free result of a compiled operation. It serializes itself from its plan, producing the same text as
 * `stringifyResult` at less than half the cost.
 */
export class PlainResult implements ExecutionResult {
  readonly data: Data;
  readonly #root: ObjectPlan;

  declare extensions?: Data;

  constructor(root: ObjectPlan, data: Data) {
    this.#root = root;
    this.data = data;
  }

  withExtensions(extensions: Data): PlainResult {
    return Object.assign(new PlainResult(this.#root, this.data), { extensions });
  }

  dataText(): string {
    return objectText(this.#root, this.data);
  }
}

/** Returns the result with `extensions.session`, unless `session` is undefined. */
export function withSession(result: ExecutionResult, session: string | undefined): ExecutionResult {
  return session === undefined ? result : withExtension(result, 'session', session);
}

export function withExtension(
  result: ExecutionResult,
  name: string,
  value: unknown,
): ExecutionResult {
  const extensions = { ...result.extensions, [name]: value };
  return result instanceof PlainResult
    ? result.withExtensions(extensions)
    : { ...result, extensions };
}

function objectText({ fields }: ObjectPlan, data: Data): string {
  let text = '';
  for (const { key, label, value } of fields)
    text += `${text === '' ? '' : ','}${label}${valueText(value, data[key])}`;
  return `{${text}}`;
}

function valueText(plan: ValuePlan, value: unknown): string {
  if (value === null || value === undefined) return 'null';
  if (value instanceof RawJson) return value.text;
  switch (plan.kind) {
    case 'nonNull':
      return valueText(plan.of, value);
    case 'object':
      return objectText(plan.plan, value as Data);
    case 'list':
      return `[${(value as readonly unknown[]).map((item) => valueText(plan.of, item)).join(',')}]`;
    case 'typeName':
    case 'leaf':
      return stringifyLeaf(value);
  }
}
