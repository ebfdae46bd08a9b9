# Needs no server. Locks exclude only this process, and H2 does not check fencing tokens.
spring.r2dbc.url: r2dbc:h2:mem:///shop?options=DB_CLOSE_DELAY=-1;CASE_INSENSITIVE_IDENTIFIERS=TRUE
reactive-lock.store: memory
