import { readOptions, usage, type SoakOptions } from './options.ts';
import { levelTable, table, verdictTable } from './report.ts';
import { failuresOf, type SoakResult } from './result.ts';
import { runSoak } from './soak.ts';

/** Maximum number of violations printed per checker. */
const violationsShown = 5;

function print(text: string): void {
  process.stdout.write(text);
}

function show(result: SoakResult, options: SoakOptions): void {
  const { operations, seconds, counts, codes, faults, deaths, verdicts, repairs, leftOut } = result;
  print(`\nOperations by level\n${levelTable(counts)}`);
  const failures = [...codes].map(([code, n]) => [code, n.toLocaleString('en')]);
  if (failures.length > 0) print(`\nErrors\n${table(['code', 'times'], failures)}`);
  print(
    `\nFaults\n${table(
      ['kind', 'times'],
      [...faults].map(([kind, n]) => [kind, String(n)]),
    )}`,
  );
  if (deaths.size > 0)
    print(
      `\nMover kills by step\n${table(
        ['step', 'times'],
        [...deaths].map(([step, n]) => [step, String(n)]),
      )}`,
    );
  for (const kind of leftOut)
    print(`  ${kind}: skipped, because mounting a tmpfs requires root on Linux\n`);
  print(
    `\nRepairs\n${table(
      ['by', 'cells'],
      Object.entries(repairs).map(([name, n]) => [name, n.toLocaleString('en')]),
    )}`,
  );
  const activity = [...result.activity].map(([name, n]) => [name, n.toLocaleString('en')]);
  print(`\nActivity\n${table(['what', 'times'], activity)}`);
  print(`\nVerdicts\n${verdictTable(verdicts)}`);
  for (const { group, checker, violations } of verdicts) {
    if (violations.length === 0) continue;
    print(`\n${group}, ${checker}: ${violations.length} violations\n`);
    for (const violation of violations.slice(0, violationsShown)) print(`  - ${violation}\n`);
  }
  const rate = Math.round(operations / seconds);
  print(
    `\n${operations.toLocaleString('en')} operations by ${options.clients} clients in ${seconds.toFixed(0)} s: ${rate.toLocaleString('en')}/s (seed ${options.seed})\n`,
  );
}

async function main(args: readonly string[]): Promise<number> {
  if (args.includes('--help')) {
    print(usage);
    return 0;
  }
  let options: SoakOptions;
  try {
    options = readOptions(args);
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${usage}`);
    return 2;
  }
  let interrupts = 0;
  const end = (): void => {
    interrupts += 1;
    if (interrupts > 1) process.exit(130);
    process.stderr.write(
      'Stopping early and checking the history. Interrupt again to exit immediately.\n',
    );
  };
  // Without these handlers, `timeout` or a service manager would leave databases running.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, end);
  print(`soak: seed ${options.seed}, ${options.clients} clients, ${options.minutes} minutes\n`);
  const result = await runSoak(options, {
    say: (line) => {
      if (!options.quiet) print(`${line}\n`);
    },
    isStopped: () => interrupts > 0,
  });
  show(result, options);
  const wrong = failuresOf(result, options);
  print(
    wrong.length === 0
      ? `${options.control ? 'The injected defect was detected' : 'No violations: no acknowledged write was lost'}.\n`
      : `FAILED: ${wrong.join('; ')}.\n`,
  );
  return wrong.length === 0 ? 0 : 1;
}

const code = await main(process.argv.slice(2)).catch((error: unknown) => {
  process.stderr.write(
    `soak: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`,
  );
  return 1;
});
// Exit explicitly, because a hung database would keep the process alive.
process.exit(code);
