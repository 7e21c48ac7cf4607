import { runParts } from './comparison/run-parts.ts';
import { compareImports } from './models/imports.ts';
import { compareRequests } from './models/requests.ts';
import { measureTenants } from './models/tenants.ts';
import { compareUpdates, measureRegions } from './models/writes.ts';

/**
 * Measures typed models. `npm run bench` compares their lists and updates with PostGraphile. See
 * `runParts` for the options.
 *
 * Usage: npm run bench:models -- [--only requests,updates,regions,imports,tenants] [--match get]
 */
await runParts({
  requests: compareRequests,
  updates: compareUpdates,
  regions: measureRegions,
  imports: compareImports,
  tenants: measureTenants,
});
