import type { GraphQLError } from 'graphql';
import type { FieldError } from '../../data/models/validation/field-errors.ts';

/** graphql-js gives the path only in its message. Quotation marks in the value before it are escaped. */
const pathInMessage = / at "\w+([.[][\w.[\]]+)"$/;
const missingField = /^Field "(\w+)" of required type "[^"]+" was not provided\.$/;
const absentVariable = /^Variable "\$\w+" of (required|non-null) type /;
const required = 'A value is required.';
const nullValue = /^Expected non-nullable type "[^"]+" not to be null\.$/;

/**
 * Returns the field of an input object that an error blames, if the error is about a variable's type. A form can then
 * show it as it shows a failed `@check`. `at` is the field that the variable fills, unless it is the whole input.
 */
export function invalidVariableField(error: GraphQLError, at = ''): FieldError | undefined {
  if (at && absentVariable.test(error.message)) return { path: at, message: required };
  const problem = error.originalError?.message;
  if (problem === undefined || !/^Variable "\$\w+" got invalid value /.test(error.message))
    return undefined;
  const parent = pathInMessage.exec(error.message.slice(0, -`; ${problem}`.length))?.[1];
  const missing = missingField.exec(problem)?.[1];
  const path = `${at}${parent ?? ''}${missing ? `.${missing}` : ''}`.replace(/^\./, '');
  if (path === '' || path.startsWith('[')) return undefined;
  const isAbsent = missing !== undefined || nullValue.test(problem);
  return { path, message: isAbsent ? required : problem };
}
