import { runParts } from './harness/run-parts.ts';
import { compareContention } from './transactions/contention.ts';

// Measures contended transfers. `--match` selects contenders. The comparison's workload `transfer` has no contention.
await runParts({ contention: compareContention });
