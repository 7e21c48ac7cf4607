import { isUncertain, RequestError } from './client.ts';

const checkList = 'Check the list before you try again.';
const checkPage = 'Reload the page to find out before you try again.';

/**
 * Everything that a user can ask the console to do, with advice for an unknown outcome. Null marks an action that
 * changes no data. The advice for a key or a row is empty, because `WriteError` gives it.
 */
export const actions = {
  'save the value': '',
  'delete the key': '',
  'add the row': '',
  'save the row': '',
  'delete the row': '',
  'write the rows': '',
  'restore the version': '',
  'check the outcome': null,
  'create the keyspace': checkList,
  'save the settings': checkPage,
  'drop the keyspace': checkList,
  'preview the schema': null,
  'push the schema': 'Preview the changes again to see which of them remain.',
  'load the version': null,
  'create the index': checkList,
  'drop the index': checkList,
  'verify the index': null,
  'save the rules': 'You can safely save them again.',
  'check access': null,
  'get a token for the user': null,
  'create the tenant': checkList,
  'save the limits': checkPage,
  'create the API key': 'If the key is in the list, revoke it: its secret cannot be shown again.',
  'revoke the API key': 'Treat the key as valid until the list shows it as revoked.',
  'plan the change': null,
  'commit the plan': checkPage,
  'change the copies': checkPage,
  'split the range': checkPage,
  'merge the range': checkPage,
  'move the range': checkPage,
  'move leadership': checkPage,
  'return leadership': checkPage,
  'pause the move': checkPage,
  'resume the move': checkPage,
  'roll back the move': checkPage,
} as const;

export type ActionName = keyof typeof actions;

/** The error of one of the requests that an action made. */
export class ActionError extends RequestError {
  readonly action: ActionName;

  constructor(action: ActionName, { code, message, details, response }: RequestError) {
    super(code, message, details, response);
    this.action = action;
  }
}

export interface Failure {
  readonly title: string;
  readonly reason: string;
  /** Says how to learn the outcome. Undefined if the outcome is known. */
  readonly check: string | undefined;
}

/** Names the action that failed, or says that its outcome is unknown. */
export function describeFailure(error: ActionError): Failure {
  const { action, message: reason } = error;
  const check = actions[action];
  return check !== null && isUncertain(error)
    ? { title: `The attempt to ${action} may or may not have succeeded.`, reason, check }
    : { title: `Could not ${action}.`, reason, check: undefined };
}
