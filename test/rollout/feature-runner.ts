import assert from 'node:assert/strict';
import { eventually } from '../support/store.ts';
import { createTenant, request } from './api.ts';
import { checkRefusal } from './checks.ts';
import type { Gateway } from './deployment.ts';
import { initialValue, type Feature } from './features.ts';

/** Topology changes take several stages. */
const settleMs = 120_000;

/** A feature with its tenant, which the old gateway has created. */
export interface Trial extends Feature {
  /** Returns the violations unless the gateway refuses the feature because of older gateways. */
  expectRefusal(gateway: Gateway): Promise<readonly string[]>;
  /** Enables the feature, and throws unless it works. */
  expectSuccess(gateway: Gateway): Promise<undefined>;
}

export async function prepareTrial(old: Gateway, feature: Feature): Promise<Trial> {
  const { tenant, keyspace = '', proof } = feature;
  const apiKey = await createTenant(old, tenant, [`name: "items" ${keyspace}`]);
  const seed =
    'mutation ($value: JSON!) { put(keyspace: "items", key: "a", value: $value) { writeId } }';
  await request(old, apiKey, seed, { value: initialValue });
  const enable = (gateway: Gateway) =>
    request(gateway, apiKey, `mutation { ${feature.enable.replaceAll('TENANT', tenant)} }`);
  return {
    ...feature,
    expectRefusal: async (gateway) => checkRefusal(await errorOf(enable(gateway))),
    async expectSuccess(gateway) {
      await enable(gateway);
      for (const [operation, expected] of proof) {
        const run = async () => {
          const result = await request(gateway, apiKey, operation).catch((error) =>
            error.code === expected ? expected : Promise.reject(error),
          );
          assert.deepEqual(result, expected);
        };
        await (operation.startsWith('mutation') ? run() : eventually(run, settleMs));
      }
    },
  };
}

/** Returns the message of a rejection, or undefined on success. */
export function errorOf(attempt: Promise<unknown>): Promise<string | undefined> {
  return attempt.then(
    () => undefined,
    (error: Error) => error.message,
  );
}
