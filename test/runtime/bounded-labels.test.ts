import { expect, test } from '@jest/globals';
import { BoundedLabels } from '../../src/base/runtime/bounded-labels.ts';

test('names beyond the limit share one label', () => {
  const names = new BoundedLabels(3);
  const labels = Array.from({ length: 10_000 }, (_, i) => names.labelFor(`tenant-${i}`));
  expect(new Set(labels)).toEqual(new Set(['tenant-0', 'tenant-1', 'tenant-2', '(others)']));
  expect(names.labelFor('tenant-1')).toBe('tenant-1');
});
