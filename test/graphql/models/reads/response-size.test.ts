import { expect, test } from '@jest/globals';
import { Admission } from '../../../../src/security/quotas/admission.ts';
import {
  defaultBudgetLimits,
  GatewayBudget,
} from '../../../../src/security/quotas/gateway-budget.ts';
import { admin, clientOf, user, withModels } from '../support.ts';

const sdl = `
  type Line { n: Int }
  type Shop @model @allow(to: [READ], when: "true") { id: ID! name: String orders: OrderConnection! @hasMany(index: "byShop") }
  type Order @model @index(name: "byShop", fields: ["shopId", "n"]) @allow(to: [READ], when: "value.shopId == auth.sub") {
    id: ID! shopId: ID! n: Int lines: [Line!]
  }`;
const order = JSON.stringify({ shopId: 's', n: 1, lines: Array(8_000).fill({}) });

test('a list counts the stored text of each record once', () =>
  withModels(sdl, async ({ put, schema, services }) => {
    await put('Shop', 's', {});
    for (const id of 'abc') await put('Order', id, order);
    const errorOf = async (query, as, spare) => {
      const budget = new GatewayBudget({
        ...defaultBudgetLimits,
        answerBytes: 3 * order.length + spare,
      });
      const admission = new Admission({ clock: services.clock, budget, quotaOf: () => ({}) });
      return (await clientOf(schema, { ...services, admission }).run(query, { as })).errors?.[0]
        .message;
    };
    for (const query of [
      '{ orders { nodes { id } } }',
      '{ orders(where: { n: { eq: 1 } }) { totalCount nodes { id } } }',
      '{ ordersByShop(shopId: "s") { nodes { id } } }',
      '{ shop(id: "s") { orders { nodes { id } } } }',
    ])
      for (const as of [admin, user('s')]) {
        const errors = [await errorOf(query, as, 100), await errorOf(query, as, -100)];
        expect([query, ...errors]).toEqual([
          query,
          undefined,
          expect.stringContaining('whichever fields are selected'),
        ]);
      }
  }));
