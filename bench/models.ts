import { runParts } from './harness/run-parts.ts';
import { measureTenants } from './models/tenants.ts';
import { compareUpdates, measureRegions } from './models/writes.ts';

// Measures typed models. The comparison has their lists and updates beside PostGraphile.
await runParts({ updates: compareUpdates, regions: measureRegions, tenants: measureTenants });
