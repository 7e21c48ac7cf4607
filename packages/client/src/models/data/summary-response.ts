/** Reads a connection's summary from a response, with the gateway's report on the records that the request named. */
import { extensionOf, type Extension } from '../../links/extension.ts';
import type { Selected } from '../documents/selections.ts';
import { keyspaceOf, membersOf, type Model, type Values } from '../schema/catalog.ts';
import { toCurrentForm } from '../schema/stored-forms.ts';
import { sizesField, summaryOf } from './summary-fields.ts';

export interface SummaryResponse {
  /** The IDs that the gateway has looked for. */
  readonly named: ReadonlySet<string>;
  /** The selected fields, which a gateway may have computed at different moments. */
  readonly fields: readonly {
    readonly values: Values;
    /** The named records that the field includes, with the values that it has taken from them. */
    readonly included: ReadonlyMap<unknown, Values>;
  }[];
}

interface Counted {
  readonly ids: Readonly<Record<string, readonly string[]>>;
  readonly fields: Readonly<Record<string, { records: readonly Values[]; sizes?: Values }>>;
}

export function summaryResponseOf(
  model: Model,
  response: { readonly extensions?: Extension | undefined },
  connection: { value: unknown; fields: readonly Selected[]; path: readonly (string | number)[] },
): SummaryResponse {
  const counted = extensionOf(response)?.['counted'] as Counted | undefined;
  const fields = connection.fields.map((field) => {
    const { records = [], sizes } =
      counted?.fields[[...connection.path, field.key].join('.')] ?? {};
    const values = summaryOf(membersOf(connection.value), [field]);
    const aggregate = values['aggregate'] as Values | undefined;
    return {
      values:
        aggregate && sizes
          ? { aggregate: { ...aggregate, [sizesField]: byFieldName(model, sizes) } }
          : values,
      included: new Map(
        records.map((record) => [record['id'], toCurrentForm(model, byFieldName(model, record))]),
      ),
    };
  });
  return { named: new Set(counted?.ids[keyspaceOf(model)]), fields };
}

/** A report has the stored names of fields. */
function byFieldName({ shape }: Model, stored: Values): Values {
  const members = [{ name: 'id', storedAs: 'id' }, ...shape.fields].flatMap(
    ({ name, storedAs = name }) =>
      Object.hasOwn(stored, storedAs) ? [[name, stored[storedAs]] as const] : [],
  );
  return Object.fromEntries(members);
}
