import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { Slots } from '../../src/base/runtime/slots.ts';

test('Slots behaves like a set', () => {
  fc.assert(
    fc.property(fc.array(fc.integer({ min: -8, max: 8 }), { maxLength: 200 }), (steps) => {
      const slots = new Slots<{ readonly name: number }>();
      const held: { place: number; value: { name: number } }[] = [];
      steps.forEach((step, name) => {
        if (step >= 0 || held.length === 0) {
          const value = { name };
          held.push({ place: slots.add(value), value });
        } else slots.remove(held.splice(-step % held.length, 1)[0]!.place);
        expect(slots.size).toBe(held.length);
        expect(new Set(slots)).toEqual(new Set(held.map(({ value }) => value)));
      });
    }),
  );
});

test('Slots reuses freed indexes', () => {
  const slots = new Slots<object>();
  const places = Array.from({ length: 1_000 }, () => {
    const place = slots.add({});
    slots.remove(place);
    return place;
  });
  expect(new Set(places)).toEqual(new Set([0]));
});
