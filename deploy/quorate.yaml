# An example for `quorate serve --config quorate.yaml`. JSON works as well. Unknown settings are errors, and every error names its path.
#
# ${NAME} in a value is the environment variable NAME, so that secrets stay out of this file; $${ is a plain ${.
# A password in a URL may hold any character: it is encoded where it must be.
# The options --port and --host override the variables PORT and HOST, and those override this file.
# Several gateways with the same `replicas`, `partitions` and `signingKeys` serve the same data: put a load balancer in front.

# One plain Postgres (15 or newer) each, with an empty database; `quorate migrate` or the first gateway makes the tables.
# An id stays with its data: renaming a replica makes its keys be looked for elsewhere.
# TLS to Postgres is asked for in the URL: ?sslmode=verify-full&sslrootcert=/etc/quorate/ca.pem
replicas:
  - id: r1
    url: postgres://quorate:${QUORATE_PG_PASSWORD}@db1.example.net:5432/quorate
    zone: a # optional: replicas of one zone fail together, and keys are spread over zones first
  - id: r2
    url: postgres://quorate:${QUORATE_PG_PASSWORD}@db2.example.net:5432/quorate
    zone: b
  - id: r3
    url: postgres://quorate:${QUORATE_PG_PASSWORD}@db3.example.net:5432/quorate
    zone: c

# Copies of each key, for keyspaces that do not say. Default: 3, or as many as there are replicas.
replicationFactor: 3
# Fixed for the life of the data: it decides which replicas hold a key. Default: 256.
partitions: 256
# Where this gateway runs: reads from followers go to replicas of that zone first. Default: none.
zone: a

topology: # while replicas come or go, and data moves
  share: 0.5 # of its time in which a gateway copies; the rest is left to requests
  ranges: # of keyspaces of the partitioner RANGE
    automatic: true # split, merged and moved by themselves
    splitMegabytes: 1024
    splitRequestsPerSecond: 2000

# At least 32 characters each, random: `openssl rand -hex 32`. The first signs contexts, cursors and session tokens, all verify.
# To rotate, add the new one at the end on every gateway, then put it first on every gateway, and drop the old one when no client holds a token of it any more.
# QUORATE_SIGNING_KEYS (comma separated) replaces them.
signingKeys:
  - ${QUORATE_SIGNING_KEY}

listen:
  port: 4000
  host: 0.0.0.0
  httpsOnly: false # true: a proxy in front speaks TLS for all clients, and browsers are told so (HSTS)

timeouts:
  requestMs: 2000 # for replicas, unless a request says otherwise
  connectMs: 1000 # until a Postgres has answered the start-up message
  mintMs: 500 # how long a write waits at least for the first replica before it goes to another

pool: # connections of one gateway to one replica
  readConnections: 4
  writeConnections: 4

shutdown: # on SIGTERM, SIGINT and SIGHUP
  notReadyMs: 0 # how long /readyz says 503 before sockets are refused: for load balancers that look now and then
  withinMs: 15000 # what is not finished then is cut
repair: # what keeps replicas alike in the background
  hints: # writes that a replica did not take, kept in another one until it is back
    enabled: true
    expireMinutes: 180 # less than tombstones.graceMinutes
    replayPerSecond: 1000 # what one gateway delivers
    maxPerReplica: 100000 # what one replica keeps for others, about; the rest is left to antiEntropy
    maxMegabytesPerReplica: 256
  antiEntropy:
    everySeconds: 600 # every keyspace is compared this often, by one gateway; 0 for never
  tombstones:
    graceMinutes: 1440 # how long a deletion is kept at the least; see docs/operations.md

# How long changes are kept for subscribers that come back; one that was away longer is told of a gap.
changeLogHours: 24

# How long the audit log is kept, in the replicas.
auditDays: 30

logLevel: info # trace, debug, info, warn, error, fatal or silent

auth:
  # The tenant of requests without credentials. Leave it out, and they are refused.
  # Such callers may do everything in that tenant, its keyspaces included; they are not operators.
  # anonymousTenant: demo
  apiKeys:
    - tenant: shop
      # printf %s "$KEY" | sha256sum. This one is of the word "example": make your own.
      secretHash: 50d858e0985ecc7f60418aaf0cc5ab587f42c2570a884095a9e8ccacd0f6545c
      role: WRITER # READER, WRITER, ADMIN (keyspaces, too) or OPERATOR (tenants and the cluster, too)
      keyspaces: [carts, shop-*] # limits it to these; left out: all of the tenant. Not for an OPERATOR
  # Signed tokens of one issuer. Leave it out, and none are taken.
  # jwt:
  #   issuer: https://login.example.net/
  #   audience: quorate
  #   jwksUrl: https://login.example.net/.well-known/jwks.json # or a discovery URL; or keys: [{ kty: EC, … }], public ones as JWKs
  #   jwksStaleMinutes: 360 # how long the last good keys stay in use while jwksUrl fails
  #   algorithms: [RS256, ES256, EdDSA] # or fewer
  #   clockToleranceSeconds: 5
  #   tenantClaim: tenant # the name of a claim; a.b is the member b of the claim a
  #   roleClaim: role # a role, or a list of which the strongest counts
  #   keyspacesClaim: keyspaces # a list of patterns. Left out: tokens are not limited; set: each must have it

fastLane: true # false (or QUORATE_FAST_LANE=false): documents are not compiled; slower, and nothing else differs
cors:
  origins: [] # such as https://app.example.net

# /metrics names tenants. By default anyone who can reach listen.port can read it.
metrics:
  # token: ${QUORATE_METRICS_TOKEN} # scrapers must send "Authorization: Bearer <token>"
  # port: 9464 # serve /metrics on this port only
  # host: 127.0.0.1 # default: listen.host

# Spans by OpenTelemetry: request, field, coordinator, each replica call. Without a url there is no tracing.
# The OTEL_* variables override these settings; see docs/settings.md.
tracing:
  # url: http://collector:4318/v1/traces # OTLP over HTTP
  headers: {}
  serviceName: quorate
  resourceAttributes: {} # such as { deployment.environment.name: production }
  sampler: parentbased_traceidratio # parentbased: a caller's `traceparent` decides for its trace
  sampleRatio: 1 # the fraction of traces that a traceidratio sampler keeps
  batch:
    delayMs: 5000
    timeoutMs: 30000
    maxQueuedSpans: 2048
    maxSpans: 512

documents: # which documents are run
  trusted: off # allowed: a request may name one by "documentId"; required: nothing else is run, but for OPERATORs
  # path: documents.json # id → document, or Apollo's manifest; or a folder of such files and of <id>.graphql. Read at the start
  tenants: {} # where it is otherwise: { shop: required }
  automatic: # what a client has sent once it may name by its hash (Apollo's persisted queries); not where `required`
    enabled: true
    documentsPerTenant: 1000
    bytesPerTenant: 1048576
    bytes: 67108864 # of all tenants, in one gateway: beyond it the tenant that holds most loses its oldest

limits:
  bodyBytes: 1048576
  documentBytes: 65536
  tokens: 1000
  depth: 15
  cost: 5000
  pageBytes: 4194304 # of values on one page of a range: it ends there
  answerBytes: 16777216 # of values in the answer of one operation
  socketsMax: 10000
  subscriptionsPerSocket: 100
  operationsPerRequest: 1 # more: a request over HTTP may carry a list of so many
  subscriptionQueue: 1000 # events that wait for one slow subscriber before it is told of a gap
  operationsAtOnce: 10000 # of all tenants, in each process: what is beyond is refused with OVERLOADED
  # heldBytes: 134217728 # of requests that arrive or are not answered, and of answers, of all tenants: likewise. Default: 1/16 of (heap limit - 128 MiB)

# Created at the start when they are not there, never changed afterwards (`updateKeyspace` does that; a difference is logged).
# All settings of `createKeyspace`; what is left out is what it would be there.
keyspaces:
  - tenant: shop
    name: carts
    conflicts: SIBLINGS # or MERGE, or LAST_WRITE_WINS
    resolve: NONE # what a key in conflict shows: or NEWEST, LARGEST, SMALLEST, UNION
    partitioner: CONSISTENT_HASH # or MODULO_HASH, or RANGE, with splitKeys: [m, t] if you like
    replication: LEADERLESS # or LEADER, which makes every write LINEARIZABLE
    replicationFactor: 3 # left out: the one of all
    defaultReadLevel: QUORUM # for requests that name no level; raised to the minimum where that is stronger
    defaultWriteLevel: QUORUM
    minimumReadLevel: ONE # weaker reads are refused
    minimumWriteLevel: ONE
    strictContext: true # a LINEARIZABLE write with a stale context fails with CONFLICT. Default: false
    maxValueBytes: 262144
    maxSiblings: 100
    # defaultTtlSeconds: 86400 # left out: values do not expire
