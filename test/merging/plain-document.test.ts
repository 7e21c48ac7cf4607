import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { finish } from '../../src/base/runtime/time-slices.ts';
import { emptyCell, seenNothing, seenOf, write } from '../../src/replication/causality/cell.ts';
import { withIdempotencyRecord } from '../../src/replication/coordinator/write/change.ts';
import {
  plainVersion,
  versionFromParts,
} from '../../src/replication/coordinator/write/compose-document.ts';

const mostly = (usual, rare) =>
  fc.oneof({ arbitrary: fc.constantFrom(...usual), weight: 8 }, fc.constantFrom(...rare));
const name = mostly(['b', 'a', 'Z', 'a-b', 'constructor'], ['7', '', '__proto__', 'a/b', 'é']);
const text = mostly(
  ['1', 'null', '"x\\n"', '[]', '[{"b":1,"a":2},{"a":2,"b":1}]', '{"b":{},"a":1}'],
  ['1.0', '12345678901234567890', '"\\u0041"', '"\\ud800"', '[1, 2]', '{}'],
);
const put = fc.array(fc.tuple(name, text), { maxLength: 4 }).map((members) => ({
  value: `{${members.map(([member, value]) => `"${member}":${value}`).join(',')}}`,
  edits: 'PUT',
}));
const edit = fc.record({
  kind: mostly(['set'], ['unset', 'add']),
  path: name.map((member) => `/${member}`),
  value: text,
});
const update = fc.array(edit, { maxLength: 3 }).map((edits) => ({ value: null, edits }));
const stepOf = (content) =>
  fc.record({
    content,
    actor: fc.constantFrom('A', 'B'),
    expiresAtMs: mostly([undefined], [3, 99]),
    maxValueBytes: mostly([1_000], [20]),
    hasKey: fc.boolean(),
  });
const flags = fc.record({
  isRecord: fc.boolean(),
  mayBeUsed: fc.boolean(),
  isGenerated: fc.boolean(),
});

/** Returns the version or the error, and the arguments of the model's checks. */
function observe(build, change, isRecord) {
  const checks = [];
  const check = (before, after) => void checks.push([before, JSON.parse(after)]);
  const schema = isRecord
    ? {
        fixedFields: ['a'],
        checkBefore: check,
        checkResult: check,
        completeEdits: (_, edits) => edits,
      }
    : undefined;
  try {
    return {
      version: build({ ...change, merging: { ...change.merging, schema, checkLists: check } }),
      checks,
    };
  } catch (error) {
    return { error: error.message, checks };
  }
}

test('the shortcut builds the same version as the parts do, with the same checks', () => {
  const taken = { creations: 0, updates: 0 };
  const property = fc.property(
    flags,
    stepOf(put),
    fc.array(stepOf(update)),
    ({ isRecord, mayBeUsed, isGenerated }, first, rest) => {
      let cell = emptyCell;
      for (const [at, { content, actor, expiresAtMs, maxValueBytes, hasKey }] of [
        first,
        ...rest,
      ].entries()) {
        const { value, edits } = content;
        const merging = {
          edits,
          maxValueBytes,
          mayBeUsed,
          isOnlyCreation: isGenerated && at === 0,
          keyspace: 'k',
        };
        const retryable = hasKey ? { id: `id${at}`, fingerprint: 'f' } : undefined;
        const change = {
          writeId: `w${at}`,
          value,
          seen: seenNothing,
          expiresAtMs,
          retryable,
          merging,
        };
        const mint = { dot: { actor, counter: 100 + at }, nowUs: 100 + at, nowMs: at };
        const full = observe((one) => finish(versionFromParts(cell, one, mint)), change, isRecord);
        const plain = observe((one) => plainVersion(cell, one, mint), change, isRecord);
        if (plain.version ?? plain.error) expect(plain).toEqual(full);
        if (plain.version) taken[at === 0 ? 'creations' : 'updates'] += 1;
        if (full.version)
          cell = withIdempotencyRecord(
            write(cell, seenOf(cell), full.version),
            change,
            mint.nowUs,
            [actor, 100 + at],
          );
      }
    },
  );
  fc.assert(property, { numRuns: 500 });
  expect(Math.min(taken.creations, taken.updates)).toBeGreaterThan(100);
});
