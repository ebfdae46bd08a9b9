# The database owner installs the schema, and the application has only the privileges in production.sql.
spring:
  data.redis:
    url: ${REDIS_URL}
    timeout: 5s                            # below a third of the lease time, so that a renewal can be retried
  r2dbc:
    url: ${DB_URL}
    username: shop
    password: ${DB_PASSWORD}
