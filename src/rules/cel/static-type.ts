/** The type of a value at run time. */
export type Kind =
  | 'null'
  | 'bool'
  | 'int'
  | 'uint'
  | 'double'
  | 'string'
  | 'bytes'
  | 'timestamp'
  | 'duration'
  | 'type'
  | 'list'
  | 'map';

/** What is known about a value before a condition runs. */
export interface Type {
  /** `dyn` means that it can be anything. */
  readonly kind: Kind | 'dyn';
  /** The name in the schema, such as `DateTime` or `[Status]`. */
  readonly name?: string;
  /** Set for data, as opposed to computed values. Optional data can be null. */
  readonly presence?: 'required' | 'optional';
  /** The JSON text of a field's default, which is read in place of a missing member. */
  readonly defaultValue?: string | undefined;
  /** The type of a list's items. */
  readonly item?: Type;
  /** The fields of a model or an embedded type. */
  readonly fields?: ReadonlyMap<string, Type>;
  /** The values of an enum. */
  readonly values?: readonly string[];
}

export const dyn: Type = { kind: 'dyn' };
export const dateTime: Type = { kind: 'timestamp', name: 'DateTime' };

export function isDateTime({ kind, name }: Type): boolean {
  return kind === dateTime.kind && name === dateTime.name;
}
