import process from 'node:process';
import { runSeed } from '../seed.ts';

/** A Jest reporter that prints the seed before the first test and again below the summary. */
export default class PrintSeed {
  onRunStart() {
    process.stderr.write(`Seed:        QUORATE_TEST_SEED=${runSeed}\n`);
  }

  onRunComplete() {
    this.onRunStart();
  }
}
