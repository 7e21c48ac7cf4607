import { useState } from 'preact/hooks';
import { noConditions, type Conditions } from '../../data/conditions.ts';
import { useQueryForm } from '../../data/query-form.tsx';
import type { Column } from '../columns.ts';
import { ModalForm } from '../modal-form.tsx';
import type { Source } from '../source.ts';
import { withConditions, type GridQuery } from './grid-query.ts';
import { planQuery } from './plan-query.ts';

interface FilterDialogProps {
  readonly source: Source;
  readonly columns: readonly Column[];
  readonly query: GridQuery;
  readonly onQuery: (query: GridQuery) => void;
  readonly onClose: () => void;
}

/** Shows the query form for one field of a keyspace without a model. The planner then chooses an index for the filters of all fields. */
export function FilterDialog({ source, columns, query, onQuery, onClose }: FilterDialogProps) {
  const isIndexed = (path: string): boolean => {
    const probe = withConditions({ ...query, prefix: '', sort: undefined }, path, isNullCondition);
    return planQuery(probe, source.indexes).scan !== undefined;
  };
  const fields = columns.flatMap((column) => {
    const { indexPath: path, label } = column;
    if (path === undefined) return [];
    return [
      {
        path,
        isRequired: true,
        label: path.endsWith('/*') ? `any item of ${label}` : label,
      },
    ];
  });
  const [path, setPath] = useState(
    (fields.find((each) => isIndexed(each.path)) ?? fields[0])?.path ?? '',
  );
  const [isNull, setNull] = useState(false);
  const apply = (conditions: Conditions): void => {
    onQuery(withConditions(query, path, conditions));
    onClose();
  };
  const form = useQueryForm(
    fields.filter((each) => each.path === path),
    noConditions,
    apply,
  );
  const submit = (): void => (isNull ? apply(isNullCondition) : form.run());
  return (
    <ModalForm title="Add filter" submitLabel="Apply filter" onSubmit={submit} onClose={onClose}>
      <label>
        Field
        <select value={path} onChange={({ currentTarget }) => setPath(currentTarget.value)}>
          {fields.map((field) => (
            <option key={field.path} value={field.path}>
              {isIndexed(field.path) ? field.label : `${field.label} (no index)`}
            </option>
          ))}
        </select>
      </label>
      {!isNull && form.inputs}
      <label class="check">
        <input
          type="checkbox"
          checked={isNull}
          onChange={({ currentTarget }) => setNull(currentTarget.checked)}
        />
        Is null or missing
      </label>
    </ModalForm>
  );
}

const isNullCondition: Conditions = { ...noConditions, equal: ['null'] };
