import type { Engine } from '../../graphql/engine.ts';
import type { Services } from '../../graphql/request-context.ts';
import type { CredentialWatch } from '../credential-watch.ts';
import type { GatewayDeps } from '../gateway-deps.ts';
import type { OriginRule } from '../origins.ts';
import type { OpenRequests } from './open-requests.ts';

export interface YogaDeps extends Pick<
  GatewayDeps,
  'authenticator' | 'limits' | 'mode' | 'httpsOnly' | 'documents' | 'extensions'
> {
  readonly engine: Engine;
  readonly services: Services;
  readonly watch: CredentialWatch;
  readonly isAllowed: OriginRule;
  readonly requests: OpenRequests;
}
