import { expect, test } from '@jest/globals';
import { emptyCell } from '../../../src/replication/causality/cell.ts';
import { QueryRouter } from '../../../src/data/feed/hub/query-router.ts';
import { select } from '../../../src/replication/indexing/selection.ts';
import { changeOf, written } from '../support.ts';

const index = { id: 'i1', name: 'byValue', fields: [''] };
const clock = { nowMs: () => 0 };
const cellOf = (value, at = 5_000_000) => written(emptyCell, { actor: 'a', at, value });

function routerWith(values) {
  const router = new QueryRouter(clock);
  const routes = values.map((value) => {
    const selection = select(index, { equal: [JSON.stringify(value)] });
    return router.open(value, {
      tenant: 't',
      storageName: 'k',
      from: '',
      selections: [selection],
      merges: false,
    });
  });
  const route = (key, cell) => [...router.route('A', changeOf(key, cell))].sort();
  return { router, routes, route };
}

test('a change reaches the queries that select its term or follow its key, once each', () => {
  const { routes, route } = routerWith(['x', 'y', 'z']);
  const [x, y, z] = routes;
  x.follow('a');
  y.follow('a');
  expect([route('a', cellOf('x')), route('b', cellOf('x'))]).toEqual([['x', 'y'], ['x']]);
  y.unfollow('a');
  z.follow('a');
  expect(route('a', cellOf('other'))).toEqual(['x', 'z']);
  x.close();
  z.close();
  expect(route('a', cellOf('x'))).toEqual([]);
});

test('routing a change reads the bounds of few of 10,000 queries', () => {
  const router = new QueryRouter(clock);
  const touched = new Set();
  for (let n = 0; n < 10_000; n++) {
    const bounds = select(index, { equal: [`"user${n}"`] });
    const selection = new Proxy(bounds, { get: (target, name) => (touched.add(n), target[name]) });
    router
      .open(n, { tenant: 't', storageName: 'k', from: '', selections: [selection], merges: false })
      .follow(`key${n}`);
  }
  expect(touched.size).toBe(10_000);
  touched.clear();
  expect([...router.route('A', changeOf('key7', cellOf('user5000')))]).toEqual([7, 5000]);
  expect(touched.size).toBeLessThan(40);
});

test('a change is late if a newer one may have been discarded or never seen', () => {
  const { router, routes, route } = routerWith(['x']);
  const isLate = (at) => routes[0].isLate(changeOf('a', cellOf('x', at)));
  expect([isLate(1), isLate(4_000_000)]).toEqual([true, false]);
  route('a', cellOf('y', 5_000_000));
  expect(routes[0].recentReports(changeOf('a', emptyCell)).size).toBe(1);
  for (const key of ['b', 'c']) route(key, cellOf('y'.repeat(9_000_000), 2_000_000));
  expect([isLate(4_000_000), isLate(6_000_000)]).toEqual([true, false]);
  router.forgetReports();
  expect(routes[0].recentReports(changeOf('c', emptyCell)).size).toBe(0);
});
