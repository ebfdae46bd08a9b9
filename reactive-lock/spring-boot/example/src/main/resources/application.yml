spring:
  application.name: shop
  data.redis.repositories.enabled: false
  r2dbc.pool.max-acquire-time: 30s         # without a limit, requests pile up while the pool is full
reactive-lock:
  defaults:
    wait-time: 10s
    max-hold: 5m                           # stops work that hangs
management.endpoints.web.exposure.include: health,prometheus
---
# Outside production, the application creates its own schema and shows its locks.
spring:
  config.activate.on-profile: "!production"
  sql.init.mode: always
reactive-lock:
  initialize-schema: always
  fencing.enforce.product: "'item:' || sku"   # the table rejects writes without this lock
management:
  endpoints.web.exposure.include: health,locks,metrics,prometheus
  endpoint:
    health.show-details: always
    locks.show-values: always
