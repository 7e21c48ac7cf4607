// Random queries. `where` and `orderBy` are the GraphQL arguments themselves.

const bounds = ['lt', 'lte', 'gt', 'gte'];
const isText = ({ type }) => type === 'String' || type === 'ID';
const isOrdered = ({ type, isList }) => !isList && type !== 'Boolean' && type !== 'Status';
const isNumeric = ({ type, isList }) =>
  !isList && ['Int', 'Float', 'Decimal', 'BigInt'].includes(type);

/** Returns some words of a text, in any order. The first and the last may be cut. */
function randomSearch(dice, text) {
  const characters = [...dice.some(1, 2, text.split(/[ -]/)).join(' ')].slice(0, 200);
  const end = dice.chance(0.5) ? dice.int(1, characters.length) : undefined;
  return characters.slice(dice.chance(0.15) ? 1 : 0, end).join('');
}

function randomOperand(dice, field, operator) {
  const value = () => {
    const one = dice.pick(field.domain);
    return field.type === 'String' && dice.chance(0.2) ? one.toUpperCase() : one;
  };
  if (operator === 'isNull') return dice.chance(0.5);
  if (operator === 'in' || operator === 'notIn') return dice.times(dice.int(0, 2), 4, value);
  if (operator === 'eq' || operator === 'ne') return dice.chance(0.1) ? null : value();
  if (operator === 'matches') return randomSearch(dice, value());
  if (operator !== 'startsWith' && operator !== 'contains') return value();
  const characters = [...value()];
  if (dice.chance(0.3)) return characters.join('');
  return characters.slice(operator === 'contains' ? dice.int(0, 1) : 0, dice.int(1, 2)).join('');
}

function randomCondition(dice, field, preferred) {
  const all = ['eq', 'ne', 'in', 'notIn', 'isNull'];
  if (isOrdered(field)) all.push(...bounds);
  if (isText(field)) all.push('startsWith', 'contains');
  if (field.type === 'String') all.push('matches');
  const operators = field.isList
    ? [dice.pick(['has', 'has', 'has', 'isNull'])]
    : dice.some(1, preferred ? 1 : dice.int(1, 2), preferred ?? all);
  const condition = Object.fromEntries(
    operators.map((operator) => [operator, randomOperand(dice, field, operator)]),
  );
  const ignoresCase = field.type === 'String' && !field.isList && dice.chance(0.25);
  return { [field.name]: ignoresCase ? { ...condition, ignoreCase: true } : condition };
}

function randomPartFilter(dice, embedded) {
  if (dice.chance(0.2)) return { isNull: dice.chance(0.5) };
  const filter = randomCondition(dice, dice.pick(embedded.members));
  return dice.chance(0.2) ? { not: filter } : filter;
}

/** Fixes some leading fields of an index, and may bound the next. Uniform filters would seldom fit one. */
function aimAtIndex(dice, model) {
  const { fields } = dice.pick([...model.indexes, ...model.relationIndexes]);
  const fixed = fields.slice(0, dice.int(0, Math.min(2, fields.length)));
  const rest = fields.slice(fixed.length).filter(({ isList }) => !isList);
  const conditions = fixed.map((field) => randomCondition(dice, field, ['eq', 'in', 'in']));
  const [next] = rest;
  if (next && isOrdered(next) && (fixed.length === 0 || dice.chance(0.5)))
    conditions.push(randomCondition(dice, next, isText(next) ? [...bounds, 'startsWith'] : bounds));
  return { where: Object.assign({}, ...conditions), sorted: rest };
}

function randomFilter(dice, model, depth) {
  const inner = (of = model) => randomFilter(dice, of, depth - 1);
  const kinds = ['field', 'field', 'field', 'index', 'index', 'part', 'search'];
  if (depth > 0) kinds.push('and', 'or', 'or', 'not', 'both', 'relation', 'relation', 'relation');
  const kind = dice.pick(kinds);
  switch (kind) {
    case 'field':
      return randomCondition(dice, dice.pick([model.id, ...model.fields]));
    case 'index':
      return aimAtIndex(dice, model).where;
    case 'search':
      return randomCondition(dice, model.text, ['matches']);
    case 'part':
      return { part: randomPartFilter(dice, model.embedded) };
    case 'not':
      return { not: inner() };
    case 'both':
      return { ...inner(), ...inner() };
    case 'relation': {
      const { name, target, isMany } = dice.pick(model.relations);
      const filter = dice.chance(0.15) ? {} : inner(target);
      return { [name]: isMany ? { [dice.pick(['some', 'none'])]: filter } : filter };
    }
    default:
      return { [kind]: dice.times(dice.chance(0.1) ? 0 : 2, kind === 'or' ? 3 : 2, () => inner()) };
  }
}

function randomOrder(dice, model) {
  const scalars = (fields) => fields.filter(({ isList }) => !isList);
  const inPart = scalars(model.embedded.members).map((member) => ({ ...member, isInPart: true }));
  return dice.some(0, 3, [model.id, ...scalars(model.fields), ...inPart]).map((field) => {
    const element = { [field.name]: dice.pick(['ASC', 'DESC']) };
    return field.isInPart ? { part: element } : element;
  });
}

/** Returns a query of a whole model that a word index can serve. */
export function searchQuery(dice, models) {
  const query = rootQuery(dice, models);
  const search = () => randomCondition(dice, query.model.text, ['matches']);
  return { ...query, where: dice.chance(0.3) ? { or: [search(), search()] } : search() };
}

/** Returns a query whose count and groups the replicas can compute from an index. */
export function countQuery(dice, models) {
  const query = rootQuery(dice, models);
  const { fields } = dice.pick(query.model.indexes);
  const fixed = fields.slice(0, dice.int(0, fields.length - 1));
  const grouped = fields[fixed.length];
  // Replicas cannot group values that have several spellings.
  const hasSpellings = grouped.ignoresCase || ['Decimal', 'BigInt'].includes(grouped.type);
  if (hasSpellings && dice.chance(0.9)) return countQuery(dice, models);
  const and = fixed.map(({ name, isList, domain }) => ({
    [name]: { [isList ? 'has' : 'eq']: dice.pick(domain) },
  }));
  return { ...query, where: { and }, aggregates: [], groupBy: [grouped] };
}

function rootQuery(dice, models) {
  const query = randomQuery(dice, models);
  return query.relation ? rootQuery(dice, models) : query;
}

/**
 * Returns a query of a model's list. With `relation`, it is the `@hasMany` of every parent instead, or with `parentId`
 * too, the index query for one parent.
 */
export function randomQuery(dice, [team, task]) {
  const parent = dice.pick([team, task]);
  const relation = dice.chance(0.3)
    ? dice.pick(parent.relations.filter(({ index }) => index))
    : undefined;
  const model = relation?.target ?? dice.pick([team, task, task, task]);
  const aim = dice.chance(0.45) ? aimAtIndex(dice, model) : undefined;
  const where = { ...((!aim || dice.chance(0.3)) && randomFilter(dice, model, 3)), ...aim?.where };
  const direction = dice.pick(['ASC', 'DESC']);
  const orderBy =
    aim && dice.chance(0.7)
      ? aim.sorted.slice(0, dice.int(1, 3)).map(({ name }) => ({ [name]: direction }))
      : randomOrder(dice, model);
  const aggregatesOf = (operators, fields) =>
    operators.flatMap((operator) => dice.some(0, 1, fields).map((field) => ({ operator, field })));
  const numbers = model.fields.filter(isNumeric);
  return {
    model,
    where,
    orderBy,
    ...(relation && { parent, relation }),
    ...(relation && dice.chance(0.4) && { parentId: dice.pick(relation.field.domain) }),
    aggregates: [
      ...(numbers.length > 0 ? aggregatesOf(['sum', 'avg'], numbers) : []),
      ...aggregatesOf(['min', 'max'], [model.id, ...model.fields].filter(isOrdered)),
    ],
    groupBy: dice.some(1, 2, model.fields),
    groupOrder: dice.some(0, 2, ['count', 'key']).map((name) => [name, dice.pick(['ASC', 'DESC'])]),
    firstGroups: dice.int(1, 5),
    upTo: dice.pick([1, 2, 5, 20, 100, 1_000]),
    offset: dice.int(0, 4),
    pageCount: dice.int(1, 4),
    isCompiled: dice.chance(0.5),
  };
}
