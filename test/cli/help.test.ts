import { describe, expect, test } from '@jest/globals';
import {
  checkSubcommand,
  leadingArguments,
  parseCommandLine,
  parseFlags,
} from '../../src/app/cli/args.ts';
import { commandHelp, commands, generalHelp } from '../../src/app/cli/help.ts';

const longLines = (text) => text.split('\n').filter((line) => line.length > 100);

test('the general help lists every command within 100 columns', () => {
  for (const name of Object.keys(commands)) expect(generalHelp()).toContain(`\n  ${name}  `);
  expect(longLines(generalHelp())).toEqual([]);
});

describe.each(Object.entries(commands))('the help of %s', (name, spec) => {
  test('has the full description and default of every option, within 100 columns', () => {
    const unwrapped = commandHelp(name).replace(/\s+/g, ' ');
    for (const [option, { value, help, default: fallback }] of Object.entries(spec.options)) {
      const start = [`--${option}`, value, help].filter(Boolean).join(' ');
      expect(unwrapped).toContain(fallback ? `${start} (default: ${fallback}` : start);
    }
    expect(longLines(commandHelp(name))).toEqual([]);
  });

  test('has examples that parse', () => {
    expect(spec.examples).not.toEqual([]);
    for (const example of spec.examples) {
      const [, command, ...args] = /quorate[^)|>]*/.exec(example)[0].trim().split(' ');
      expect(command).toBe(name);
      const subcommand = spec.subcommands ? leadingArguments(args) : [];
      if (spec.subcommands) checkSubcommand(subcommand, Object.keys(spec.subcommands));
      if (spec.operands) parseCommandLine(args, spec.options, spec.operands);
      else parseFlags(args.slice(subcommand.length), spec.options);
    }
  });
});
