import type { ReadReplicas } from '../../assembly/follow-replicas.ts';
import type { GatewayOptions } from '../../assembly/gateway.ts';
import type { Config } from '../../../base/config/config.ts';
import { systemClock } from '../../../base/runtime/clock.ts';
import { tuneGcForRequests, releaseMemoryWhenIdle } from '../../../base/runtime/heap.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';

export interface RunningGateway {
  readonly url: string;
  readonly port: number;
  /** Replicas that were unavailable at startup. */
  readonly unavailable: readonly { readonly replica: string; readonly reason: string }[];
  /** Stops accepting requests and resolves when those in flight have finished. */
  drain(): Promise<void>;
}

/** Starts a gateway in this process. It is imported lazily, so that other commands skip the GraphQL server. */
export async function startGateway(options: {
  readonly config: Config;
  readonly log: Log;
  readonly mode: 'dev' | 'serve';
  readonly initialMembers?: readonly string[] | undefined;
  readonly readReplicas?: ReadReplicas | undefined;
  readonly metricsText?: () => Promise<string | undefined>;
  readonly joining?: GatewayOptions['joining'];
  readonly extensions?: GatewayOptions['extensions'];
  readonly hasSchemaFile?: boolean | undefined;
}): Promise<RunningGateway & { readonly metrics: Metrics }> {
  tuneGcForRequests();
  const assembly = await import('../../assembly/gateway.ts');
  const gateway = await assembly.startGateway(options);
  releaseMemoryWhenIdle(systemClock);
  return gateway;
}
