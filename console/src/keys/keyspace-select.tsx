import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Keyspace } from '../api/models.ts';
import { firstNames, matchNames } from '../keyspaces/match-names.ts';
import { useChooseKeyspace } from '../shell/chosen-keyspace.ts';
import { formatCount } from '../ui/format.ts';

interface KeyspaceSelectProps {
  readonly keyspaces: readonly Keyspace[];
  readonly name: string;
  readonly onChange: (name: string) => void;
}

/** Bounds the size of the list, however many keyspaces the tenant has. */
const maxOptions = 50;

/** An ARIA combobox that filters the keyspaces as the user types. */
export function KeyspaceSelect(props: KeyspaceSelectProps) {
  const { keyspaces, name } = props;
  const id = useId();
  const picker = usePicker(props);
  const { isOpen, options, active } = picker;
  const hasList = isOpen && options.length > 0;
  useChooseKeyspace(keyspaces.find((keyspace) => keyspace.name === name)?.name);
  return (
    <div class="keyspace-select">
      <label>
        {keyspaces.some(({ storesModel }) => storesModel) ? 'Model or keyspace' : 'Keyspace'}
        <input
          role="combobox"
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          placeholder="Search by name"
          aria-autocomplete="list"
          aria-expanded={hasList}
          aria-controls={hasList ? id : undefined}
          aria-activedescendant={hasList ? `${id}-${active}` : undefined}
          value={picker.search ?? name}
          onFocus={({ currentTarget }) => currentTarget.select()}
          onClick={({ currentTarget }) => {
            if (isOpen) return;
            currentTarget.select();
            picker.open();
          }}
          onInput={({ currentTarget }) => picker.open(currentTarget.value)}
          onKeyDown={picker.onKeyDown}
          onBlur={picker.close}
        />
      </label>
      {/* Pressing the mouse here must not take the focus from the input, which would close the list. */}
      <div class={isOpen ? 'popup' : undefined} onMouseDown={(event) => event.preventDefault()}>
        {hasList && <Options {...{ id, options, active, name }} onChoose={picker.choose} />}
        <p aria-live="polite">{isOpen && describeMatches(picker.matchCount)}</p>
      </div>
    </div>
  );
}

function usePicker({ keyspaces, name, onChange }: KeyspaceSelectProps) {
  /** Undefined while the list is closed. `search` is undefined until the user types. */
  const [state, setState] = useState<{ search: string | undefined; active: number }>();
  const search = state?.search;
  const matches = matchNames(keyspaces, search ?? '');
  const options = firstNames(matches, maxOptions, search === undefined ? name : undefined);
  const active = Math.min(state?.active ?? 0, options.length - 1);
  const close = (): void => setState(undefined);
  const open = (text?: string): void =>
    setState({ search: text, active: text === undefined ? Math.max(0, options.indexOf(name)) : 0 });
  const choose = (option: string | undefined): void => {
    if (option === undefined) return;
    close();
    if (option !== name) onChange(option);
  };
  const move = (step: number): void => {
    if (!state) open();
    else setState({ search, active: (active + step + options.length) % (options.length || 1) });
  };
  const actions: Readonly<Record<string, (() => void) | undefined>> = {
    ArrowDown: () => move(1),
    ArrowUp: () => move(-1),
    Enter: state && (() => choose(options[active])),
    Escape: state && close,
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const action = event.isComposing ? undefined : actions[event.key];
    if (!action) return;
    event.preventDefault();
    action();
  };
  const view = { isOpen: state !== undefined, search, options, active, matchCount: matches.length };
  return { ...view, open, close, choose, onKeyDown };
}

interface OptionsProps {
  readonly id: string;
  readonly options: readonly string[];
  readonly active: number;
  readonly name: string;
  readonly onChoose: (name: string) => void;
}

function Options({ id, options, active, name, onChoose }: OptionsProps) {
  const list = useRef<HTMLUListElement>(null);
  useLayoutEffect(() => {
    list.current?.children[active]?.scrollIntoView({ block: 'nearest' });
  }, [active, options[active]]);
  return (
    <ul ref={list} id={id} role="listbox" aria-label="Keyspaces" tabIndex={-1}>
      {options.map((option, index) => (
        <li
          key={option}
          id={`${id}-${index}`}
          role="option"
          class={option === name ? 'current' : undefined}
          aria-selected={index === active}
          onClick={() => onChoose(option)}
        >
          {option}
        </li>
      ))}
    </ul>
  );
}

function describeMatches(count: number): string {
  if (count === 0) return 'No keyspace has this name.';
  if (count <= maxOptions) return '';
  return `Showing ${maxOptions} of ${formatCount(count)}. Type to narrow the list.`;
}
