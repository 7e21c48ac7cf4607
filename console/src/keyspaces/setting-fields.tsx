import type { ComponentChildren } from 'preact';
import { useId } from 'preact/hooks';
import type { Problems } from './settings-input.ts';
import { applies, settings, type SettingName, type Values } from './settings.ts';

interface SettingFieldsProps {
  /** The settings that the form offers. */
  readonly names: readonly SettingName[];
  readonly values: Values;
  readonly problems: Problems;
  readonly onChange: (values: Values) => void;
  /** Fields that come before the settings. */
  readonly children?: ComponentChildren;
}

/** Shows the common settings, and the others under "Advanced". */
export function SettingFields({ names, values, problems, onChange, children }: SettingFieldsProps) {
  const fields = (isCommon: boolean) =>
    names
      .filter((name) => applies(name, values) && (settings[name].isCommon ?? false) === isCommon)
      .map((name) => (
        <SettingField
          key={name}
          name={name}
          value={values[name]}
          problem={problems[name]}
          onChange={(value) => onChange({ ...values, [name]: value })}
        />
      ));
  return (
    <>
      <div class="setting-fields">
        {children}
        {fields(true)}
      </div>
      {/* The regions replace a common setting, so they must not be hidden. */}
      <details ref={values.regions === '' ? null : expand}>
        <summary>Advanced</summary>
        <div class="setting-fields">{fields(false)}</div>
      </details>
    </>
  );
}

function expand(details: HTMLDetailsElement | null): void {
  if (details) details.open = true;
}

interface SettingFieldProps {
  readonly name: SettingName;
  readonly value: string;
  readonly problem: string | undefined;
  readonly onChange: (value: string) => void;
}

function SettingField(props: SettingFieldProps) {
  const { label, help, isFixed } = settings[props.name];
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <SettingControl {...props} id={id} />
      {props.problem === undefined ? (
        <p id={`${id}-help`} class="muted">
          {help} {isFixed && 'Cannot be changed later.'}
        </p>
      ) : (
        <p key="error" id={`${id}-help`} class="error-text" role="alert">
          {props.problem}
        </p>
      )}
    </div>
  );
}

function SettingControl(props: SettingFieldProps & { readonly id: string }) {
  const { id, name, value, problem, onChange } = props;
  const { kind, options, ifEmpty } = settings[name];
  const shared = {
    ...{ id, value, 'aria-describedby': `${id}-help`, 'aria-invalid': problem !== undefined },
    onInput: ({ currentTarget }: { currentTarget: { value: string } }) =>
      onChange(currentTarget.value),
  };
  if (kind === 'boolean')
    return (
      <select {...shared}>
        <option value="false">Off</option>
        <option value="true">On</option>
      </select>
    );
  if (options)
    return (
      <select {...shared}>
        {options.map((option) => (
          <option key={option}>{option}</option>
        ))}
      </select>
    );
  const text = { ...shared, placeholder: ifEmpty, spellcheck: false, autocomplete: 'off' };
  if (kind === 'lines') return <textarea {...text} rows={3} />;
  return <input {...text} inputMode={kind === 'number' ? 'numeric' : 'text'} />;
}
