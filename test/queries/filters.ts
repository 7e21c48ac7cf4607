/** Short constructors for filters and orders. A path is written with dots. */
const on = (kind) => (path, value) => ({ kind, path: path.split('.'), value });
export const [lt, lte, gt, gte, has, startsWith, contains] = 'lt lte gt gte has startsWith contains'
  .split(' ')
  .map(on);
export const eq = (path, ...values) => ({ kind: 'in', path: path.split('.'), values });
export const isNull = (path) => ({ kind: 'isNull', path: path.split('.') });
export const and = (...filters) => ({ kind: 'and', filters });
export const or = (...filters) => ({ kind: 'or', filters });
export const not = (filter) => ({ kind: 'not', filter });
export const related = (relation, filter) => ({ kind: 'related', relation, filter });

/** `orderOf('-due title')` sorts by `due` descending, and then by `title`. */
export const orderOf = (text = '') =>
  text
    .split(' ')
    .filter(Boolean)
    .map((name) => ({
      path: [name.replace('-', '')],
      direction: name[0] === '-' ? 'DESC' : 'ASC',
    }));
