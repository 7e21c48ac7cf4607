# The production gateway; "npm start" does not read this file. ${NAME} is an environment variable.
# node_modules/quorate/docs/guides/production.md explains each one.

# Never change an id, because it determines where keys are stored.
replicas:
  - { id: r1, url: '${DATABASE_URL_1}' }
  - { id: r2, url: '${DATABASE_URL_2}' }
  - { id: r3, url: '${DATABASE_URL_3}' }
signingKeys: ['${QUORATE_SIGNING_KEY}']
extensions: ./server.ts

# The gateway creates the tenant "app" at its first start.
auth:
  apiKeys:
    - { tenant: app, role: OPERATOR, secret: '${QUORATE_API_KEY}' }
    # Signed-out pages send this public key. It can do only what the rules allow a visitor.
    - { tenant: app, role: USER, secret: app-visitor }
  identityProviders:
    - { tenant: app, issuer: '${OIDC_ISSUER}', audience: '${OIDC_AUDIENCE}' }

cors:
  origins: ['${APP_ORIGIN}']
metrics:
  token: '${QUORATE_METRICS_TOKEN}'
