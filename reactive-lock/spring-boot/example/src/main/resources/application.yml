spring:
  application.name: shop
management.endpoints.web.exposure.include: health,prometheus
---
# Outside production, the application creates its own tables and shows its locks.
spring:
  config.activate.on-profile: "!production"
  sql.init.mode: always
management:
  endpoints.web.exposure.include: health,locks,metrics,prometheus
  endpoint:
    health.show-details: always
    locks.show-values: always
