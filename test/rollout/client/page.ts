/** Runs scenarios with one release's client, as a browser tab would. Takes `PageOptions` as JSON, and prints a `PageResult`. */
import { scenarios, type Scenario } from './scenarios.ts';
import { Tab, type TabOptions } from './tab.ts';

export interface PageOptions extends TabOptions {
  readonly scenarios: readonly Scenario[];
}

export interface PageResult {
  readonly violations: readonly string[];
  /** The writes that remain in the outbox. */
  readonly stored: NonNullable<TabOptions['stored']>;
}

const options: PageOptions = JSON.parse(process.argv[2]);
const tab = await Tab.open(options);
const violations: string[] = [];
for (const name of options.scenarios) {
  await scenarios[name](tab).catch((error: Error) => violations.push(`${name}: ${error.message}`));
  tab.dropsEvents = false;
}
const result: PageResult = { violations: [...violations, ...tab.refusals], stored: tab.stored };
// Exiting closes the tab abruptly, with its sockets, timers and pending writes.
process.stdout.write(`\nResult: ${JSON.stringify(result)}\n`, () => process.exit(0));
