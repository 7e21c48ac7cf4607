import { OperationTypeNode, type GraphQLResolveInfo } from 'graphql';
import { emptyDirective, readDirective, type Directive } from '../../consistency-options.ts';
import type { RequestContext } from '../../request-context.ts';
import { SessionChain } from './session-chain.ts';

/** The state that the stores of one operation share. */
export class OperationState {
  readonly sessions: SessionChain;
  /** Empty until the first custom field runs. */
  directive: Directive = emptyDirective;
  /** The audit log's name for the latest custom root field. */
  action = 'document';
  isSubscription = false;
  /** A subscription holds a slot of the `subscriptions` quota already. One feed at a time can use it. */
  isSlotUsed = false;

  constructor(request: RequestContext) {
    this.sessions = new SessionChain(request);
  }

  enterField(info: GraphQLResolveInfo): void {
    const { operation } = info.operation;
    this.directive = readDirective(info);
    this.sessions.adoptDirective(this.directive.session);
    this.isSubscription = operation === OperationTypeNode.SUBSCRIPTION;
    this.action = `${info.parentType.name}.${info.fieldName}`;
  }
}

// The engine may copy a request context to merge its session tokens. The copies share `outgoing`.
const states = new WeakMap<RequestContext['outgoing'], OperationState>();

export function stateOf(request: RequestContext): OperationState {
  const state = states.get(request.outgoing) ?? new OperationState(request);
  states.set(request.outgoing, state);
  return state;
}
