package io.reactivelock.generated.surroundings;

/** A client library, and the usual way to hold a lock with it. */
enum Driver {
    JDBC,
    R2DBC,
    VERTX;

    /** Opens a pool, which closes with the site. */
    Instance.Bare open(Site site) {
        return switch (this) {
            case JDBC -> new JdbcInstance(site);
            case R2DBC -> new R2dbcInstance(site);
            case VERTX -> new VertxInstance(site);
        };
    }
}
