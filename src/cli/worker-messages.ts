import type { Config } from '../config/config.ts';
import type { Followed } from './followed.ts';
import type { RunningGateway } from './gateway.ts';

/** What a gateway says when it has started. */
export type Started = Omit<RunningGateway, 'drain'>;

/** How one worker is to run its gateway. */
export interface WorkerOrder {
  readonly config: Config;
  readonly mode: 'dev' | 'serve';
  /** See `TopologyOptions`. */
  readonly founders?: readonly string[] | undefined;
  /** Left out: the databases of `config` are all. */
  readonly followed?: Followed | undefined;
}

/** From the program that was started to its workers. */
export type ToWorker =
  | { readonly kind: 'begin'; readonly order: WorkerOrder }
  | { readonly kind: 'count'; readonly asked: number }
  | { readonly kind: 'figures'; readonly asked: number; readonly text: string };

/** From a worker to the program that started it. */
export type FromWorker =
  | { readonly kind: 'awake' }
  | ({ readonly kind: 'ready' } & Started)
  | { readonly kind: 'failed'; readonly message: string }
  | { readonly kind: 'counted'; readonly asked: number; readonly figures: readonly object[] }
  | { readonly kind: 'wants figures'; readonly asked: number };
