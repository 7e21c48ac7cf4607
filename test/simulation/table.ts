import { controls } from './controls/controls.ts';
import { scenarios } from './scenarios.ts';

/** Returns a Markdown table of scenarios, guarantees, checkers and controls. */
export function markdownTable(): string {
  const head = [
    '| scenario | promise | checker | control: broken on purpose | caught by |',
    '| --- | --- | --- | --- | --- |',
  ];
  const rows = scenarios.flatMap(({ name, guarantee, checker }) =>
    controls
      .filter(({ scenario }) => scenario === name)
      .map((control, at) => {
        const first = at === 0 ? [name, guarantee, checker] : ['', '', ''];
        return `| ${[...first, control.name, control.script ? 'script' : 'search'].join(' | ')} |`;
      }),
  );
  return [...head, ...rows].join('\n');
}
