import { getOperationAST } from 'graphql';
import type { Operation } from '../dispatch.ts';
import { readParts } from '../parts/requests.ts';
import type { Step } from './step.ts';
import { withWholeRecords } from './whole-records.ts';

/** Each step gets the result of the one before. */
const steps: readonly Step[] = [readParts, withWholeRecords];

/**
 * Replaces an admitted document with the one that `extensions.quorate` asks for. Transports call it before they validate
 * and look at the kind of operation, so plugins, limits and quotas see the result. An invalid operation is returned
 * unchanged, so that its errors refer to the caller's text. Throws BAD_USER_INPUT.
 */
export function derive(operation: Operation): Operation {
  const { document, operationName, context, models } = operation;
  const extension = context.preferences.quorate;
  for (const member in extension) context.metrics.extensionRequests.inc({ member });
  if (!extension || !models || models.validate(document).length > 0) return operation;
  if (!getOperationAST(document, operationName)) return operation;
  return steps.reduce((last, step) => step(last, extension), { ...operation, models });
}
