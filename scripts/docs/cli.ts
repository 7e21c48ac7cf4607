import { type CommandName, commandHelp, commands, generalHelp } from '../../src/app/cli/help.ts';
import { joinBlocks } from './markdown.ts';

/** Renders the output of `--help` for the program and each of its commands. */
export function renderCliReference(): string {
  const names = Object.keys(commands) as CommandName[];
  const fence = (text: string): string => `\`\`\`text\n${text.trimEnd()}\n\`\`\``;
  return joinBlocks(
    '# CLI',
    'This page lists the output of `--help` for every command. For an introduction, see the [command line guide](../guides/command-line.md).',
    names.map((name) => `[${name}](#quorate-${name})`).join(', '),
    fence(generalHelp()),
    ...names.flatMap((name) => [`## quorate ${name}`, fence(commandHelp(name))]),
  );
}
