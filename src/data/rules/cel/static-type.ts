/** The type of a value at run time. */
export type Kind =
  | 'null'
  | 'bool'
  | 'int'
  | 'uint'
  | 'double'
  | 'decimal'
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
  /** Converts the stored form of a field whose type has changed. */
  readonly reading?: 'digits' | 'date' | undefined;
  /** The type of a list's items. */
  readonly item?: Type;
  /** The fields of a model or an embedded type. */
  readonly fields?: ReadonlyMap<string, Type>;
  /** Set if the object has the defaults of its `fields` as members. Otherwise only a selection reads them. */
  readonly showsDefaults?: true | undefined;
  /** The values of an enum. */
  readonly values?: readonly string[];
}

export const dyn: Type = { kind: 'dyn' };
export const dateTime: Type = { kind: 'timestamp', name: 'DateTime' };

export const date: Type = { kind: 'timestamp', name: 'Date' };

export function isDate({ kind, name }: Type): boolean {
  return kind === date.kind && name === date.name;
}

/** Reports whether values of the type are times that also act as their stored text. A Date is one. */
export function isDateTime(type: Type): boolean {
  return isDate(type) || (type.kind === dateTime.kind && type.name === dateTime.name);
}
