spring:
  application.name: payments
  main.banner-mode: off
  sql.init:
    mode: always
    schema-locations: classpath:payments.sql
reactive-lock:
  # the service takes no locks, so it needs no Redis
  warm-up: off
management.health:
  redis.enabled: false
  reactive-lock.enabled: false
logging.level.root: warn
