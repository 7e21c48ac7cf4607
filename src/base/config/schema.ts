import { z } from 'zod';
import { authSchema, nameSchema } from './auth.ts';
import { corsSchema } from './cors.ts';
import { documentsSchema } from './documents.ts';
import { findKeyspaceProblems, keyspaceSchema } from './keyspaces.ts';
import { findRegionProblems } from './regions.ts';
import { limitsSchema } from './limits.ts';
import { metricsSchema } from './metrics.ts';
import { destinationOf, postgresUrlProblem } from './postgres-url.ts';
import { repairSchema } from './repair.ts';
import { tracingSchema } from './tracing.ts';

const minSigningKeyLength = 32;

const count = (max: number) => z.int().min(1).max(max);
const port = z.int().min(0).max(65_535);

const replicaSchema = z
  .strictObject({
    id: nameSchema.describe(
      'The name used in receipts, metrics and logs. Key placement depends on it, so never change it.',
    ),
    url: z
      .string()
      .superRefine((url, context) => {
        const message = postgresUrlProblem(url);
        if (message !== undefined) context.addIssue({ code: 'custom', message });
      })
      .describe('The `postgres://` connection URL.'),
    region: nameSchema
      .optional()
      .describe('The region. A keyspace says how many copies each region holds.'),
    zone: nameSchema
      .optional()
      .describe('The failure domain. Copies of a key go to different zones where possible.'),
  })
  .readonly();

/** The configuration file. `npm run docs` renders its descriptions in docs/reference/settings.md. */
export const configSchema = z
  .strictObject({
    replicas: z
      .array(replicaSchema)
      .min(1)
      .max(64)
      .readonly()
      .describe('The Postgres databases that store the data, from 1 to 64.'),
    replicationFactor: count(64)
      .optional()
      .describe('Default number of copies of each key: 3, or all replicas if there are fewer.'),
    partitions: count(65_536)
      .default(256)
      .describe('Number of hash partitions. It cannot change once the cluster has data.'),
    region: nameSchema
      .optional()
      .describe(
        'The region of this gateway. LOCAL_QUORUM waits only for replicas in it. `QUORATE_REGION` overrides it.',
      ),
    zone: nameSchema
      .optional()
      .describe(
        'The zone of this gateway. Follower reads prefer replicas in it. `QUORATE_ZONE` overrides it.',
      ),
    topology: z
      .strictObject({
        share: z
          .number()
          .min(0.01)
          .max(1)
          .default(0.5)
          .describe(
            'Fraction of its time that a gateway spends copying data in a topology change.',
          ),
        ranges: z
          .strictObject({
            automatic: z
              .boolean()
              .default(true)
              .describe('Splits, merges and moves the ranges of RANGE keyspaces automatically.'),
            splitMegabytes: count(1_048_576)
              .default(1_024)
              .describe('Size above which a range is split.'),
            splitRequestsPerSecond: count(1_000_000)
              .default(2_000)
              .describe(
                'Request rate above which a range is split. Adjacent ranges are merged after an hour below a quarter of both thresholds.',
              ),
          })
          .prefault({}),
      })
      .prefault({}),
    signingKeys: z
      .array(
        z.string().min(minSigningKeyLength, `must be at least ${minSigningKeyLength} characters`),
      )
      .min(1, 'must contain at least one key (or set QUORATE_SIGNING_KEYS)')
      .readonly()
      .describe(
        'Secrets of at least 32 characters. The first signs contexts, cursors, session tokens and the tokens of `createUserToken`. All of them verify, which allows rotation.',
      ),
    listen: z
      .strictObject({
        port: port.default(4000).describe('The port to listen on.'),
        host: z.string().min(1).default('0.0.0.0').describe('The address to listen on.'),
        httpsOnly: z
          .boolean()
          .default(false)
          .describe('Sends the HSTS header. Enable it only if all clients use a TLS proxy.'),
      })
      .readonly()
      .prefault({}),
    timeouts: z
      .strictObject({
        requestMs: count(600_000)
          .default(2_000)
          .describe('Timeout for requests without a `timeoutMs`.'),
        connectMs: count(600_000)
          .default(1_000)
          .describe('How long Postgres may stay silent while a connection is being opened.'),
        mintMs: count(600_000)
          .default(500)
          .describe('Minimum time that a write waits for its first replica before trying another.'),
      })
      .readonly()
      .prefault({}),
    pool: z
      .strictObject({
        readConnections: count(1_000).default(4).describe('Maximum connections for reads.'),
        writeConnections: count(1_000).default(4).describe('Maximum connections for writes.'),
        remoteConnections: count(1_000)
          .default(8)
          .describe('Replaces both limits for a replica in another region.'),
      })
      .readonly()
      .prefault({})
      .describe(
        'Connections from one gateway to each replica. After 30 seconds of little load, one stays open for everything, or four to another region.',
      ),
    shutdown: z
      .strictObject({
        notReadyMs: z
          .int()
          .min(0)
          .max(600_000)
          .default(0)
          .describe(
            'How long `/readyz` returns 503 before the gateway stops accepting connections, so that load balancers can react.',
          ),
        withinMs: count(3_600_000)
          .default(15_000)
          .describe('Time limit for shutdown. Requests are aborted after two thirds of it.'),
      })
      .readonly()
      .prefault({})
      .describe('Graceful shutdown on SIGTERM, SIGINT or SIGHUP.'),
    repair: repairSchema.prefault({}),
    changeLogHours: z
      .number()
      .positive()
      .max(8_760)
      .default(24)
      .describe(
        'Change log retention, and so how far back `restore --revert --to` reaches. A subscriber with an older cursor receives a `FeedGap`.',
      ),
    markEverySeconds: z
      .int()
      .min(0)
      .max(86_400)
      .default(0)
      .describe(
        "Interval between the marks that `quorate backup --at` can return to. Each mark briefly pauses all writes. 0 disables them, including those before an administrator's destructive requests.",
      ),
    maxCutOffMinutes: count(525_600)
      .default(4_320)
      .describe(
        'How long a gateway that is cut off from the other regions trusts the credentials and access rules it knows. It misses revocations meanwhile.',
      ),
    auditDays: z.number().positive().max(3_650).default(30).describe('Audit log retention.'),
    logLevel: z
      .enum(['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'])
      .default('info')
      .describe('The lowest severity that is logged.'),
    auth: authSchema.prefault({}),
    fastLane: z
      .boolean()
      .default(true)
      .describe(
        'Compiles GraphQL documents. Disabling it is slower but should give the same results, which helps with debugging.',
      ),
    httpShortcut: z
      .boolean()
      .default(true)
      .describe(
        'Serves plain JSON POST requests without GraphQL Yoga unless a plugin is configured. Disabling it sends every request through Yoga, which is slower but should give the same results.',
      ),
    extensions: z
      .string()
      .min(1)
      .optional()
      .describe(
        'A JavaScript or TypeScript module that exports `typeDefs`, `resolvers` or `plugins`. The path is relative to this file. Loaded at startup.',
      ),
    cors: corsSchema.prefault({}),
    metrics: metricsSchema.prefault({}),
    tracing: tracingSchema.prefault({}),
    documents: documentsSchema.prefault({}),
    limits: limitsSchema.prefault({}),
    keyspaces: z
      .array(keyspaceSchema)
      .readonly()
      .default([])
      .describe(
        'Keyspaces to create at startup, along with their tenants. Existing ones are not modified, except by `indexes` and `overwriteRules`.',
      ),
    overwriteRules: z
      .boolean()
      .default(false)
      .describe(
        'Replaces the access rules of existing keyspaces with their configured `rules` at every start. Otherwise the gateway logs an error if they differ. `quorate dev` enables it by default.',
      ),
  })
  .superRefine(checkAcrossSettings)
  .transform((config) => ({
    ...config,
    replicationFactor: config.replicationFactor ?? Math.min(3, config.replicas.length),
  }))
  .readonly();

interface CrossCheckedSettings {
  readonly region?: string | undefined;
  readonly listen: { readonly port: number };
  readonly metrics: z.output<typeof metricsSchema>;
  readonly replicas: readonly z.output<typeof replicaSchema>[];
  readonly keyspaces: readonly z.output<typeof keyspaceSchema>[];
  readonly replicationFactor?: number | undefined;
}

function checkAcrossSettings(config: CrossCheckedSettings, context: z.RefinementCtx): void {
  const report = (path: (string | number)[], message: string): void => {
    context.addIssue({ code: 'custom', path, message });
  };
  const replicaCount = config.replicas.length;
  if ((config.replicationFactor ?? 0) > replicaCount)
    report(['replicationFactor'], `must be at most ${replicaCount}, the number of replicas`);

  if (config.metrics.port === config.listen.port)
    report(['metrics', 'port'], 'must differ from listen.port');

  const ids = config.replicas.map(({ id }) => id);
  const destinations = config.replicas.map(({ url }) => destinationOf(url));
  for (const index of ids.keys()) {
    const sameId = ids.indexOf(ids[index] ?? '');
    const sameDestination = destinations.indexOf(destinations[index] ?? '');
    if (sameId < index) report(['replicas', index, 'id'], `is already used by replicas[${sameId}]`);
    // Two names for one database would count one disk as two votes.
    const message = `is the same database as replicas[${sameDestination}]`;
    if (sameDestination < index) report(['replicas', index, 'url'], message);
  }
  for (const { path, message } of findKeyspaceProblems(config.keyspaces, replicaCount))
    report(['keyspaces', ...path], message);
  for (const { path, message } of findRegionProblems(config)) report(path, message);
}
