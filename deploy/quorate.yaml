# Example configuration for `quorate serve --config quorate.yaml`. JSON is also accepted.
# docs/reference/settings.md describes every setting. Unknown settings are errors.
#
# ${NAME} in a value is replaced by the environment variable NAME, which keeps secrets out of this
# file. Write $${ for a literal ${. A password substituted into a URL is percent-encoded as needed.
# Gateways with the same `replicas`, `partitions` and `signingKeys` serve the same data, so you can
# run several behind a load balancer.

# Each replica is an empty database on its own Postgres server (15 or newer). `quorate migrate` or
# the first gateway creates the tables. Never change an id: key placement depends on it.
# To use TLS, append ?sslmode=verify-full&sslrootcert=/etc/quorate/ca.pem to the URL.
replicas:
  - id: r1
    url: postgres://quorate:${QUORATE_PG_PASSWORD}@db1.example.net:5432/quorate
    zone: a # optional failure domain; the copies of a key go to different zones where possible
  - id: r2
    url: postgres://quorate:${QUORATE_PG_PASSWORD}@db2.example.net:5432/quorate
    zone: b
  - id: r3
    url: postgres://quorate:${QUORATE_PG_PASSWORD}@db3.example.net:5432/quorate
    zone: c

# Default number of copies of each key. Default: 3, or the number of replicas if there are fewer.
replicationFactor: 3
# Determines key placement, so it cannot change once the cluster has data. Default: 256.
partitions: 256
# The zone of this gateway. Follower reads prefer replicas in the same zone. Default: none.
zone: a

topology:
  share: 0.5 # fraction of its time that a gateway spends copying data during a topology change
  ranges: # for keyspaces with the RANGE partitioner
    automatic: true # split, merge and move ranges automatically
    splitMegabytes: 1024
    splitRequestsPerSecond: 2000

# Random secrets of at least 32 characters: `openssl rand -hex 32`. The first key signs contexts,
# cursors, session tokens and the tokens of createUserToken; all keys verify them. To rotate: append
# the new key on every gateway, then move it to the front on every gateway, and remove the old key
# once no client holds a token signed with it. QUORATE_SIGNING_KEYS (comma-separated) overrides this.
signingKeys:
  - ${QUORATE_SIGNING_KEY}

# --port and --host override the PORT and HOST variables, which override these settings.
listen:
  port: 4000
  host: 0.0.0.0
  httpsOnly: false # sends the HSTS header; enable only if all clients use a TLS proxy

timeouts:
  requestMs: 2000 # for requests without a timeoutMs
  connectMs: 1000 # for Postgres to respond while a connection is being opened
  mintMs: 500 # minimum time that a write waits for its first replica before it tries another

pool: # maximum connections from one gateway to each replica
  readConnections: 4
  writeConnections: 4
  remoteConnections: 8 # replaces both limits for a replica in another region

shutdown: # on SIGTERM, SIGINT or SIGHUP
  notReadyMs: 0 # how long /readyz returns 503 before the gateway stops accepting connections
  withinMs: 15000 # requests still in flight after this time are aborted

repair:
  hints: # writes stored on another replica until the replica that missed them is back
    enabled: true
    expireMinutes: 180 # must be less than tombstones.graceMinutes
    replayPerSecond: 1000 # per gateway
    maxPerReplica: 100000 # approximate; anti-entropy repairs any writes beyond the limit
    maxMegabytesPerReplica: 256
  antiEntropy:
    everySeconds: 600 # how often the replicas of each keyspace are compared; 0 disables it
  tombstones:
    graceMinutes: 1440 # minimum time that a tombstone is retained

# Change log retention. A subscriber that resumes from an older cursor receives a FeedGap.
changeLogHours: 24

# Interval between the marks that "quorate backup --at" can return to. Each one briefly pauses all writes; 0 disables them.
markEverySeconds: 0

# How long a gateway that is cut off from the other regions trusts the credentials and access rules it knows.
maxCutOffMinutes: 4320

# Audit log retention.
auditDays: 30

logLevel: info # trace, debug, info, warn, error, fatal or silent

auth:
  # Requests without credentials act as an ADMIN of this tenant. If unset, they are rejected.
  # anonymousTenant: demo
  apiKeys:
    - tenant: shop
      # printf %s "$KEY" | sha256sum. This is the hash of "example": replace it.
      # Or give the key itself, as in `secret: ${SHOP_API_KEY}`.
      secretHash: 50d858e0985ecc7f60418aaf0cc5ab587f42c2570a884095a9e8ccacd0f6545c
      role: WRITER # USER, READER, WRITER, ADMIN (manages keyspaces) or OPERATOR (manages the cluster)
      keyspaces: [carts, shop-*] # default: all of the tenant's keyspaces; not allowed for OPERATOR
  # Providers whose tokens have the USER role. See docs/guides/identity-providers.md.
  identityProviders: []
  #   - tenant: shop
  #     issuer: https://login.example.net/
  #     audience: shop-api
  #     # Keys are discovered from the issuer, unless you set one of these:
  #     jwksUrl: https://login.example.net/keys # or keys: [{ kty: EC, … }]
  #     secret: ${JWT_SECRET} # for HS256
  #     requiredClaims: { email_verified: true } # a value, or a list of alternatives
  #     refusedClaims: { sts: pending }
  # Accepts JWTs from one issuer, with the tenant and role in their claims.
  # jwt:
  #   issuer: https://login.example.net/
  #   audience: quorate
  #   # A JWKS or discovery URL. Alternatively, list public JWKs: keys: [{ kty: EC, … }]
  #   jwksUrl: https://login.example.net/.well-known/jwks.json
  #   jwksStaleMinutes: 360 # how long cached keys stay in use while jwksUrl is failing
  #   algorithms: [RS256, ES256, EdDSA]
  #   clockToleranceSeconds: 5
  #   requiredClaims: { email_verified: true } # a value, or a list of alternatives
  #   refusedClaims: { sts: pending }
  #   tenant: shop # the tenant of every token, instead of tenantClaim
  #   tenantClaim: tenant # use a.b for member b of claim a
  #   roleClaim: role # the claim holds a role, or a list from which the strongest role applies
  #   roleMap: { editors: WRITER } # if set, all other role names are ignored
  #   defaultRole: USER # for tokens without a known role; if unset, they are rejected
  #   maxRole: ADMIN # stronger roles are lowered to this one; if unset, a token can be an OPERATOR
  #   keyspacesClaim: keyspaces # if set, every token must list its keyspace patterns in this claim

fastLane: true # false disables compiled execution, which is slower but gives the same results
httpShortcut: true # false sends every request through GraphQL Yoga, which is slower

# A module that exports typeDefs, resolvers or plugins. The path is relative to this file.
# See docs/guides/extensions.md.
# extensions: ./server.ts

cors:
  origins: [] # such as https://app.example.net

# /metrics exposes tenant names. By default anyone who can reach listen.port can read it.
metrics:
  # token: ${QUORATE_METRICS_TOKEN} # scrapers must send "Authorization: Bearer <token>"
  # port: 9464 # serve /metrics on this port only
  # host: 127.0.0.1 # default: listen.host

# OpenTelemetry tracing is off unless `url` is set. The OTEL_* variables override these settings.
tracing:
  # url: http://collector:4318/v1/traces # OTLP over HTTP
  headers: {}
  serviceName: quorate
  resourceAttributes: {} # such as { deployment.environment.name: production }
  sampler: parentbased_traceidratio # parentbased samplers follow the caller's `traceparent`
  sampleRatio: 1 # the fraction of traces that a traceidratio sampler keeps
  batch:
    delayMs: 5000
    timeoutMs: 30000
    maxQueuedSpans: 2048
    maxSpans: 512

documents:
  # allowed: requests may refer to a trusted document by documentId.
  # required: only trusted documents run, except for OPERATORs.
  # exact: like required, and nothing is derived from them, so typed queries are not live.
  trusted: off
  # A JSON map from id to document, an Apollo manifest, or a directory of such files and of
  # <id>.graphql files. Read at startup.
  # path: documents.json
  tenants: {} # overrides `trusted` per tenant, such as { shop: required }
  automatic: # Apollo's automatic persisted queries; unavailable where `trusted` is required
    enabled: true
    documentsPerTenant: 1000
    bytesPerTenant: 1048576
    bytes: 67108864 # for all tenants; when full, the largest tenant's oldest document is evicted

limits:
  # bodyBytes: 5242880 # default: 5 MiB, which fits the largest transaction, or a quarter of heldBytes
  documentBytes: 65536
  tokens: 1000
  depth: 15
  cost: 5000
  pageBytes: 4194304 # total size of the values on one page of a range
  answerBytes: 16777216 # total size of the values in the response to one operation
  readCacheBytes: 67108864 # per process, for validated reads and staleness bounds; 0 turns the cache off
  # readCacheTenantBytes: 16777216 # the most that one tenant can use; default: what the others do not need
  socketsMax: 10000
  subscriptionsPerSocket: 100
  operationsPerRequest: 1 # values above 1 enable HTTP batching
  subscriptionQueue: 1000 # events buffered for a slow subscriber before it receives a FeedGap
  schemaCacheBytes: 268435456 # per process: memory for the tenants' typed schemas
  queueDelayMs: 20 # beyond this queueing delay, operations wait for their turn; 0 turns that off
  # Per process, for all tenants together. Requests beyond these limits fail with OVERLOADED.
  operationsAtOnce: 10000
  # heldBytes: 134217728 # memory for requests and responses; default: (heap limit - 128 MiB) / 16

# Created at startup if missing. An existing keyspace is not modified: the gateway logs any
# difference, and you change it with `updateKeyspace`. Settings and defaults match `createKeyspace`.
keyspaces:
  - tenant: shop
    name: carts
    conflicts: SIBLINGS # or MERGE or LAST_WRITE_WINS
    resolve: NONE # the value returned for a key in conflict; or NEWEST, LARGEST, SMALLEST or UNION
    partitioner: CONSISTENT_HASH # or MODULO_HASH, or RANGE with optional splitKeys: [m, t]
    replication: LEADERLESS # or LEADER, which makes every write LINEARIZABLE
    replicationFactor: 3 # default: the top-level replicationFactor
    defaultReadLevel: QUORUM # raised to minimumReadLevel if that is stronger
    defaultWriteLevel: QUORUM
    minimumReadLevel: ONE # weaker reads are rejected
    minimumWriteLevel: ONE
    strictContext: true # a LINEARIZABLE write with a stale context fails with CONFLICT (default: false)
    maxValueBytes: 262144
    maxSiblings: 100
    # defaultTtlSeconds: 86400 # default: values do not expire
    # defaultMaxStalenessMs: 1000 # default: reads are not served from memory
    rules: # what the USER role may do; see docs/guides/access-rules.md (default: nothing)
      - keys: 'users/{user}/**'
        allow: [READ, CREATE, UPDATE, DELETE]
        when: auth.sub == user
    indexes: # created at startup if missing, and never dropped or changed (default: none)
      - name: byProduct
        fields: [/products/*, /updatedAt]

# If true, every start replaces the rules of existing keyspaces with the ones above. If false, the
# gateway logs an error when they differ, and you apply them with `quorate rules set`.
overwriteRules: false
