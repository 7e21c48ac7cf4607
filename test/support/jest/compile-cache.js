import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The directory where Jest's workers and the programs that tests start share compiled code. */
export const compileCache = join(tmpdir(), 'quorate-test-compiled');
