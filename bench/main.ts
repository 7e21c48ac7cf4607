// The entry point of `npm run bench`.
import { parseCommand } from './benchmarks.ts';

const command = parseCommand(process.argv.slice(2));
switch (command.kind) {
  case 'run':
    // Each script reads its own options, as if Node had started it.
    process.argv.splice(2, Infinity, ...command.args);
    await import(`./${command.name}.ts`);
    break;
  case 'help':
    console.log(command.text);
    break;
  case 'refuse':
    console.error(command.text);
    process.exitCode = 2;
}
