import { afterEach } from '@jest/globals';
import { openModels } from './models-edge.ts';

export { fakeSchemas, pushedSchema } from './models-edge.ts';

const open = [];
afterEach(() => Promise.all(open.splice(0).map(({ edge }) => edge.close())));

/** Like `openModels`, but closes the gateway after the test. */
export async function startModels(sdls, changes = {}) {
  const models = await openModels(sdls, changes);
  open.push(models);
  return models;
}
