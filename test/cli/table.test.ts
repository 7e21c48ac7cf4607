import { describe, expect, test } from '@jest/globals';
import { formatDuration, formatTable } from '../../src/app/cli/output/table.ts';

describe('formatTable', () => {
  const columns = ['NAME', { title: 'SIZE', align: 'right' }, 'IS'] as const;
  const rows = [
    ['a', '7', 'UP'],
    ['longer', '12345', 'DOWN'],
  ];

  test('fits the widest cell, aligns numbers right and trims line ends', () => {
    expect(formatTable(columns, rows)).toBe(
      ['NAME     SIZE  IS', 'a           7  UP', 'longer  12345  DOWN', ''].join('\n'),
    );
  });

  test('stays aligned when cells have color codes', () => {
    const codes = (text: string): string => `\u001b[1m${text}\u001b[0m`;
    const painted = formatTable(columns, rows, (cell, column) =>
      column === 0 ? codes(cell) : cell,
    );
    const plain = painted.replaceAll('\u001b[1m', '').replaceAll('\u001b[0m', '');
    expect(plain).toBe(formatTable(columns, rows));
    expect(painted).toContain(codes('longer'));
  });
});

test.each([
  [0, '0 s'],
  [0.2, '1 ms'],
  [850, '850 ms'],
  [12_400, '12 s'],
  [119_000, '119 s'],
  [600_000, '10 min'],
  [10_800_000, '3 h'],
])('formats %d ms as %s', (ms, text) => {
  expect(formatDuration(ms)).toBe(text);
});
