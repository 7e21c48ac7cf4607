import type { ExecutionResult } from 'graphql';
import { PlainResult } from '../../graphql/execution/plain-result.ts';
import { stringifyResult } from '../../../base/json/raw.ts';

/** Serializes a result, keeping JSON values verbatim. `extensions.http` is for the server and is left out. */
export function formatResult(result: ExecutionResult): string {
  const { errors, data, extensions } = result;
  const members: string[] = [];
  if (errors) members.push(`"errors":${stringifyResult(errors)}`);
  if (result instanceof PlainResult) members.push(`"data":${result.dataText()}`);
  else if (data !== undefined) members.push(`"data":${stringifyResult(data)}`);
  const extensionsText = extensions && stringifyResult({ ...extensions, http: undefined });
  if (extensionsText && extensionsText !== '{}') members.push(`"extensions":${extensionsText}`);
  return `{${members.join(',')}}`;
}
