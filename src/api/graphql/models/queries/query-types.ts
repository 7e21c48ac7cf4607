import { withArticle } from '../../../../base/runtime/plural.ts';
import type { TypeDefinitionNode } from 'graphql';
import {
  exactScalarOf,
  exactScalarsIn,
  isDecimalType,
} from '../../../../data/models/exact-scalars.ts';
import { namedTypeOf } from '../../../../data/models/field-types.ts';
import type { Field, FieldType, Model, RecordShape } from '../../../../data/models/model.ts';
import { freeName, nameBeside } from '../../../../data/models/names.ts';
import { member, type Member } from '../../../compiler/api/sdl.ts';
import { fieldsOf, groupFieldsOf, isComparable, isNumeric, isOrdered } from './fields.ts';
import { isToMany, operatorsOf, type Operator } from './fields.ts';
import { enumNode, inputNode, objectNode, scalarNode } from './syntax-nodes.ts';
import { aliasDeprecation } from '../../../../data/models/aliases.ts';

const operatorDescriptions: Readonly<Record<Operator, string>> = {
  eq: 'Equals this value. Null matches a missing value.',
  ne: 'Does not equal this value. A missing value matches, unless this is null.',
  in: 'Equals one of these values. An empty list matches nothing.',
  notIn: 'Equals none of these values. A missing value matches.',
  isNull: 'True matches a missing value, and false any other.',
  lt: 'Is less than this value. A missing value does not match.',
  lte: 'Is at most this value. A missing value does not match.',
  gt: 'Is greater than this value. A missing value does not match.',
  gte: 'Is at least this value. A missing value does not match.',
  startsWith: 'Starts with this text.',
  contains: 'Contains this text.',
  matches:
    'Has all of these words, ignoring case and accents. The last may be the start of a word. A search without words matches every record. `@searchable` gives it an index.',
  ignoreCase: 'Whether the other operators ignore case and Unicode composition. Default: false.',
  has: 'Has this element.',
};

/**
 * Defines the types of the query API on first use, each under a name that nothing else has. The methods return that
 * name. Descriptions of fields are constants, so that tenants share them.
 */
export class QueryTypes {
  readonly definitions: TypeDefinitionNode[] = [];
  /** The definitions that are the same for every tenant, and refer only to built-in scalars. */
  readonly common = new Set<string>();
  readonly #models: ReadonlyMap<string, Model>;
  readonly #isDeclared: (name: string) => boolean;
  /** By subject and suffix. `TaskList` with `Filter` differs from `Task` with `ListFilter`. */
  readonly #names = new Map<string, string>();
  readonly #taken = new Set<string>();
  readonly #defined = new Set<string>();

  constructor(models: ReadonlyMap<string, Model>, isDeclared: (name: string) => boolean) {
    this.#models = models;
    this.#isDeclared = isDeclared;
    // Clients write these names in their variables, so they have the first choice.
    for (const { name, shape } of models.values())
      for (const type of [name, ...Object.keys(shape.objects), ...Object.keys(shape.enums)])
        this.#name(type, 'Filter');
    // The order of a type named `TaskGroup` has its name before the order of the groups of `Task`.
    for (const { name, shape } of models.values())
      for (const type of [name, ...Object.keys(shape.objects)]) this.#name(type, 'Order');
  }

  filter(model: Model): string {
    return this.#define(model.name, 'Filter', (name) => {
      const relations = model.relations.map((relation) => {
        const target = this.#models.get(relation.model);
        if (!target) throw new Error(`the relation ${relation.name} has no model`);
        return isToMany(model, relation)
          ? memberFor(relation, this.#relationFilter(target), 'Conditions on the related records.')
          : memberFor(relation, this.filter(target), 'The related record exists and matches.');
      });
      const members = [...this.#conditions(model.shape, fieldsOf(model)), ...relations];
      const description = `Conditions on ${withArticle(model.name)} record, which must all hold.`;
      return inputNode(name, description, [...members, ...logic(name, members)]);
    });
  }

  order(model: Model): string {
    return this.#order(model.shape, model.name, fieldsOf(model));
  }

  /** Returns the fields that a model's connection gains. */
  summaryFields(model: Model): readonly Member[] {
    const by = member('by', `[${this.#fieldEnum(model)}!]!`, 'The fields to group by.');
    const orderBy = member(
      'orderBy',
      `[${this.#groupOrder(model)}!]`,
      'The order of the groups. Ties sort by ascending key, which is also the default.',
    );
    const first = member(
      'first',
      'Int',
      'The number of groups to return, up to 1,000. Without it, more than 1,000 groups are an error.',
    );
    const groups = member(
      'groups',
      `[${this.#group(model)}!]!`,
      'All matches, grouped by the values of some fields. A list counts once for each distinct element.',
    );
    const count = member('totalCount', 'Int!', 'The exact number of matches, on all pages.');
    const upTo = member('upTo', 'Int', 'Stops counting at this number, which must be positive.');
    return [
      { ...count, args: [upTo] },
      member('aggregate', `${this.#aggregate(model)}!`, 'Statistics of the matches on all pages.'),
      { ...groups, args: [by, orderBy, first] },
    ];
  }

  #conditions(shape: RecordShape, fields: readonly Field[]): readonly Member[] {
    return fields.map((field) => {
      const { type } = field;
      const filter =
        type.kind === 'object' ? this.#embeddedFilter(shape, type.name) : this.#operators(type);
      return memberFor(field, filter, 'Conditions on this field.');
    });
  }

  #embeddedFilter(shape: RecordShape, type: string): string {
    return this.#define(type, 'Filter', (name) => {
      const members = this.#conditions(shape, shape.objects[type] ?? []);
      const isNull = member(nameBeside(members, 'isNull'), 'Boolean', operatorDescriptions.isNull);
      const description = `Conditions on ${withArticle(type)} value, which must all hold.`;
      return inputNode(name, description, [...members, isNull, ...logic(name, members)]);
    });
  }

  #relationFilter(target: Model): string {
    return this.#define(target.name, 'ListFilter', (name) =>
      inputNode(name, `Conditions on related ${target.name} records.`, [
        member('some', this.filter(target), 'At least one matches. `{}` matches any record.'),
        member('none', this.filter(target), 'None matches. `{}` matches any record.'),
      ]),
    );
  }

  #operators(type: FieldType): string {
    const operators = operatorsOf(type);
    const named = namedTypeOf(type);
    const typeOf = (operator: Operator): string => {
      if (operator === 'isNull' || operator === 'ignoreCase') return 'Boolean';
      return operator === 'in' || operator === 'notIn' ? `[${named.name}!]` : named.name;
    };
    const define = (subject: string, name: string) =>
      inputNode(
        name,
        `Conditions on ${subject}, which must all hold. At least one is required.`,
        operators.map((one) => member(one, typeOf(one), operatorDescriptions[one])),
      );
    if (operators.length === 1)
      return this.#defineCommon('', 'NullFilter', (name) => define('a value of any type', name));
    const suffix = type.kind === 'list' ? 'ListFilter' : 'Filter';
    const build = (name: string) =>
      define(`${type.kind === 'list' ? 'a list of ' : ''}${named.name} values`, name);
    return named.kind === 'enum' || exactScalarOf(named)
      ? this.#define(named.name, suffix, build)
      : this.#defineCommon(named.name, suffix, build);
  }

  #direction(): string {
    return this.#defineCommon('', 'SortDirection', (name) =>
      enumNode(name, 'The direction of a sort.', [
        { name: 'ASC', description: 'Ascending, with missing values first.' },
        { name: 'DESC', description: 'Descending, with missing values last.' },
      ]),
    );
  }

  #order(shape: RecordShape, subject: string, fields: readonly Field[]): string {
    const direction = this.#direction();
    return this.#define(subject, 'Order', (name) => {
      const members = sortable(shape, fields).map((field) => {
        const { type } = field;
        const order =
          type.kind === 'object'
            ? this.#order(shape, type.name, shape.objects[type.name] ?? [])
            : direction;
        return memberFor(field, order, 'Sorts by this field.');
      });
      return inputNode(name, `One field of ${subject} to sort by. Set exactly one.`, members);
    });
  }

  #aggregate(model: Model): string {
    return this.#define(model.name, 'Aggregate', (name) => {
      const fields = fieldsOf(model);
      const numbers = fields.filter(isNumeric);
      const extremes = this.#values(model, 'Extremes', fields.filter(isOrdered));
      const sums = numbers.length > 0 ? this.#values(model, 'Numbers', numbers) : undefined;
      const description = `Statistics of ${model.name} records. They skip missing values, and are null if no other is left.`;
      return objectNode(name, description, [
        ...(sums ? [member('sum', `${sums}!`, 'The sums.')] : []),
        ...(sums ? [member('avg', `${sums}!`, 'The arithmetic means.')] : []),
        member('min', `${extremes}!`, 'The least values.'),
        member('max', `${extremes}!`, 'The greatest values.'),
      ]);
    });
  }

  #group(model: Model): string {
    const key = this.#values(model, 'GroupKey', [...groupFieldsOf(model).values()]);
    return this.#define(model.name, 'Group', (name) =>
      objectNode(name, `The ${model.name} records that have the same values in some fields.`, [
        member('key', `${key}!`, 'The values of the fields in `by`. Other fields are null.'),
        member('count', 'Int!', 'The number of records in the group.'),
        member('aggregate', `${this.#aggregate(model)}!`, 'Statistics of the group.'),
      ]),
    );
  }

  #groupOrder(model: Model): string {
    return this.#define(model.name, 'GroupOrder', (name) =>
      inputNode(name, `One property to sort groups of ${model.name} records by. Set exactly one.`, [
        member('count', this.#direction(), 'Sorts by the number of records in the group.'),
        member('key', this.#direction(), 'Sorts by the values of the fields in `by`, in turn.'),
      ]),
    );
  }

  /** A sum of Int values can exceed 32 bits, and an average of BigInt values has a fraction. */
  #numberType(type: FieldType): string {
    if (!isDecimalType(type)) return 'Float';
    const shapes = [...this.#models.values()].map(({ shape }) => shape);
    if (exactScalarsIn(shapes).includes('Decimal')) return 'Decimal';
    return this.#define('Decimal', '', (name) =>
      scalarNode(name, 'A string that holds an exact decimal number.'),
    );
  }

  #values(model: Model, kind: 'Numbers' | 'Extremes' | 'GroupKey', fields: readonly Field[]) {
    const typeOf = ({ type }: Field) =>
      kind === 'Numbers' ? this.#numberType(type) : namedTypeOf(type).name;
    return this.#define(model.name, kind, (name) =>
      objectNode(
        name,
        `Values that are computed from the fields of ${model.name} records.`,
        fields.map((field) => memberFor(field, typeOf(field), 'The value for this field.')),
      ),
    );
  }

  #fieldEnum(model: Model): string {
    return this.#define(model.name, 'Field', (name) =>
      enumNode(
        name,
        `A field of ${model.name} to group by.`,
        [...groupFieldsOf(model)].map(([value, field]) => ({
          deprecation: aliasDeprecation(field),
          name: value,
          description: 'Groups by this field.',
        })),
      ),
    );
  }

  #name(subject: string, suffix: string): string {
    const key = `${subject} ${suffix}`;
    const name =
      this.#names.get(key) ??
      freeName(subject + suffix, (one) => this.#taken.has(one) || this.#isDeclared(one));
    this.#names.set(key, name);
    this.#taken.add(name);
    return name;
  }

  #define(subject: string, suffix: string, build: (name: string) => TypeDefinitionNode): string {
    const name = this.#name(subject, suffix);
    if (this.#defined.has(name)) return name;
    // Marked before it is built, because filters refer to each other.
    this.#defined.add(name);
    this.definitions.push(build(name));
    return name;
  }

  #defineCommon(subject: string, suffix: string, build: (name: string) => TypeDefinitionNode) {
    const name = this.#define(subject, suffix, build);
    if (name === subject + suffix) this.common.add(name);
    return name;
  }
}

function memberFor(
  field: Pick<Field, 'name' | 'aliasOf'>,
  type: string,
  description: string,
): Member {
  return { ...member(field.name, type, description), deprecation: aliasDeprecation(field) };
}

function logic(filter: string, members: readonly Member[]): readonly Member[] {
  return [
    member(nameBeside(members, 'and'), `[${filter}!]`, 'All of these match.'),
    member(
      nameBeside(members, 'or'),
      `[${filter}!]`,
      'One of these matches. `[]` matches nothing.',
    ),
    member(nameBeside(members, 'not'), filter, 'This does not match.'),
  ];
}

function sortable(shape: RecordShape, fields: readonly Field[]): readonly Field[] {
  const isSortable = ({ type }: Field): boolean =>
    type.kind === 'object' ? (shape.objects[type.name] ?? []).some(isSortable) : isComparable(type);
  return fields.filter(isSortable);
}
