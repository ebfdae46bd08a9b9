package io.reactivelock.speed.harness;

import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** The values of a run that have a goal. Their names in lower case are the keys of the JSON object. */
public enum Metric {
    SALE_REACTOR_LONE("Sale with Reactor, 1 in flight: throughput relative to Redisson", Goal.AT_LEAST, 0.9),
    SALE_REACTOR_ITEMS("Sale with Reactor, 16 items: throughput relative to Redisson", Goal.AT_LEAST, 1),
    SALE_REACTOR_HOT("Sale with Reactor, 16 on one item: throughput relative to Redisson", Goal.AT_LEAST, 1.4),
    SALE_REACTOR_NEW_NAMES("Sale with Reactor, new names: throughput relative to Redisson", Goal.STATED, 0),
    SALE_VERTX_LONE("Sale with Vert.x, 1 in flight: throughput relative to Redisson", Goal.AT_LEAST, 0.9),
    SALE_VERTX_ITEMS("Sale with Vert.x, 16 items: throughput relative to Redisson", Goal.AT_LEAST, 1),
    SALE_VERTX_HOT("Sale with Vert.x, 16 on one item: throughput relative to Redisson", Goal.AT_LEAST, 1.4),
    SALE_VERTX_NEW_NAMES("Sale with Vert.x, new names: throughput relative to Redisson", Goal.STATED, 0),
    SALE_SPRING_LONE("Sale with `@Locked`, 1 in flight: throughput relative to Redisson", Goal.AT_LEAST, 0.7),
    SALE_SPRING_ITEMS("Sale with `@Locked`, 16 items: throughput relative to Redisson", Goal.AT_LEAST, 0.75),
    SALE_SPRING_HOT("Sale with `@Locked`, 16 on one item: throughput relative to Redisson", Goal.AT_LEAST, 0.9),
    SALE_SPRING_NEW_NAMES("Sale with `@Locked`, new names: throughput relative to Redisson", Goal.STATED, 0),
    SALE_JPA_LONE("Sale with JPA, 1 in flight: throughput relative to Redisson", Goal.AT_LEAST, 0.7),
    SALE_JPA_ITEMS("Sale with JPA, 16 items: throughput relative to Redisson", Goal.AT_LEAST, 0.75),
    SALE_JPA_HOT("Sale with JPA, 16 on one item: throughput relative to Redisson", Goal.AT_LEAST, 0.9),
    SALE_JPA_NEW_NAMES("Sale with JPA, new names: throughput relative to Redisson", Goal.STATED, 0),
    SALE_SAME_DATABASE_LONE(
            "Sale with locks in PostgreSQL, 1 in flight: throughput relative to Redisson", Goal.AT_LEAST, 0.9),
    SALE_SAME_DATABASE_ITEMS(
            "Sale with locks in PostgreSQL, 16 items: throughput relative to Redisson", Goal.AT_LEAST, 0.9),
    SALE_SAME_DATABASE_HOT(
            "Sale with locks in PostgreSQL, 16 on one item: throughput relative to Redisson", Goal.AT_LEAST, 1),
    SALE_SAME_DATABASE_NEW_NAMES(
            "Sale with locks in PostgreSQL, new names: throughput relative to Redisson", Goal.STATED, 0),
    SALE_DELAYED_ROUND_TRIP("Sale with network delay: milliseconds of a round trip to PostgreSQL", Goal.STATED, 0),
    SALE_POSTGRES_ROUND_TRIPS("Sale with Reactor: round trips to PostgreSQL", Goal.STATED, 0),
    SALE_REDIS_ROUND_TRIPS("Sale with Reactor: round trips to Redis", Goal.STATED, 0),
    SALE_WAL_SYNCS("Sale with Reactor: commits that wait for the disk", Goal.STATED, 0),
    SALE_REACTOR_COMMITS("Sale with Reactor: durable commits relative to Redisson", Goal.STATED, 0),
    SALE_VERTX_COMMITS("Sale with Vert.x: durable commits relative to Redisson", Goal.STATED, 0),
    SALE_SPRING_COMMITS("Sale with `@Locked`: durable commits relative to Redisson", Goal.STATED, 0),
    SALE_JPA_COMMITS("Sale with JPA: durable commits relative to Redisson", Goal.STATED, 0),
    SALE_SAME_DATABASE_COMMITS("Sale with locks in PostgreSQL: durable commits relative to Redisson", Goal.STATED, 0),
    SALE_JPA_SAME_DATABASE_COMMITS(
            "Sale with JPA and locks in PostgreSQL: durable commits relative to Redisson", Goal.AT_MOST, 2),
    SALE_REACTOR_BYTES("Sale with Reactor: allocated bytes relative to Redisson", Goal.STATED, 0),
    SALE_VERTX_BYTES("Sale with Vert.x: allocated bytes relative to Redisson", Goal.STATED, 0),
    SALE_SPRING_BYTES("Sale with `@Locked`: allocated bytes relative to Redisson", Goal.AT_MOST, 1.7),
    SALE_JPA_BYTES("Sale with JPA: allocated bytes relative to Redisson", Goal.AT_MOST, 2),
    SALE_SAME_DATABASE_BYTES("Sale with locks in PostgreSQL: allocated bytes relative to Redisson", Goal.STATED, 0),
    SALE_JPA_SAME_DATABASE_BYTES(
            "Sale with JPA and locks in PostgreSQL: allocated bytes relative to Redisson", Goal.STATED, 0),
    SALE_MYSQL_ROUND_TRIPS("Sale with Reactor: round trips to MySQL", Goal.STATED, 0),
    SALE_MARIADB_ROUND_TRIPS("Sale with Reactor: round trips to MariaDB", Goal.STATED, 0),
    RIVALS_POSTGRESQL_STARTER_LONE(
            "The starter's default on PostgreSQL, 1 in flight: sales relative to Spring Integration", Goal.AT_LEAST, 1),
    RIVALS_POSTGRESQL_STARTER_ITEMS(
            "The starter's default on PostgreSQL, 16 items: sales relative to Spring Integration", Goal.AT_LEAST, 1),
    RIVALS_POSTGRESQL_STARTER_HOT(
            "The starter's default on PostgreSQL, 16 on one item: sales relative to Spring Integration",
            Goal.AT_LEAST,
            1),
    RIVALS_POSTGRESQL_STARTER_NEW_NAMES(
            "The starter's default on PostgreSQL, new names: sales relative to Spring Integration", Goal.STATED, 0),
    RIVALS_POSTGRESQL_JDBC_LONE(
            "Locks in Redis, fence in PostgreSQL, 1 in flight: sales relative to a fence by hand", Goal.AT_LEAST, 0.9),
    RIVALS_POSTGRESQL_JDBC_ITEMS(
            "Locks in Redis, fence in PostgreSQL, 16 items: sales relative to a fence by hand", Goal.AT_LEAST, 0.9),
    RIVALS_POSTGRESQL_JDBC_HOT(
            "Locks in Redis, fence in PostgreSQL, 16 on one item: sales relative to a fence by hand",
            Goal.AT_LEAST,
            0.9),
    RIVALS_POSTGRESQL_JDBC_NEW_NAMES(
            "Locks in Redis, fence in PostgreSQL, new names: sales relative to a fence by hand", Goal.STATED, 0),
    RIVALS_MARIADB_STARTER_LONE(
            "The starter's default on MariaDB, 1 in flight: sales relative to Spring Integration", Goal.AT_LEAST, 0.8),
    RIVALS_MARIADB_STARTER_ITEMS(
            "The starter's default on MariaDB, 16 items: sales relative to Spring Integration", Goal.AT_LEAST, 0.8),
    RIVALS_MARIADB_STARTER_HOT(
            "The starter's default on MariaDB, 16 on one item: sales relative to Spring Integration", Goal.AT_LEAST, 1),
    RIVALS_MARIADB_STARTER_NEW_NAMES(
            "The starter's default on MariaDB, new names: sales relative to Spring Integration", Goal.STATED, 0),
    RIVALS_MARIADB_JDBC_LONE(
            "Locks in Redis, fence in MariaDB, 1 in flight: sales relative to a fence by hand", Goal.AT_LEAST, 0.75),
    RIVALS_MARIADB_JDBC_ITEMS(
            "Locks in Redis, fence in MariaDB, 16 items: sales relative to a fence by hand", Goal.AT_LEAST, 0.75),
    RIVALS_MARIADB_JDBC_HOT(
            "Locks in Redis, fence in MariaDB, 16 on one item: sales relative to a fence by hand", Goal.AT_LEAST, 0.75),
    RIVALS_MARIADB_JDBC_NEW_NAMES(
            "Locks in Redis, fence in MariaDB, new names: sales relative to a fence by hand", Goal.STATED, 0),
    FREE1_VS_BARE("Uncontended lock, 1 in flight: throughput relative to bare Lettuce", Goal.AT_LEAST, 0.9),
    FREE1_VS_REDISSON("Uncontended lock, 1 in flight: throughput relative to Redisson", Goal.AT_LEAST, 1.6),
    FREE64_VS_BARE("Uncontended lock, 64 in flight: throughput relative to bare Lettuce", Goal.AT_LEAST, 2.0),
    FREE64_VS_REDISSON("Uncontended lock, 64 in flight: throughput relative to Redisson", Goal.AT_LEAST, 6),
    FREE1024_VS_BARE("Uncontended lock, 1,024 in flight: throughput relative to bare Lettuce", Goal.AT_LEAST, 3),
    HOT_LOCAL_VS_REDISSON(
            "Contended lock, 100 waiters in one client: throughput relative to Redisson", Goal.AT_LEAST, 25),
    HOT_REMOTE_VS_REDISSON(
            "Contended lock, 16 clients with one waiter each: throughput relative to Redisson", Goal.AT_LEAST, 3),
    HOT_REMOTE_EVALSHA_PER_HANDOFF("Contended lock, 16 clients: script calls per hand-off", Goal.AT_MOST, 2),
    HOT_REMOTE_FAIRNESS(
            "Contended lock, 16 clients: fairness (fewest grants per client divided by most)", Goal.AT_LEAST, 0.8),
    HANDOFF_P50_VS_REDISSON("Hand-off between two clients: p50 latency relative to Redisson", Goal.AT_MOST, 0.6),
    HANDOFF_P99_VS_REDISSON("Hand-off between two clients: p99 latency relative to Redisson", Goal.AT_MOST, 0.5),
    RENEW_CALLS_PER_100_LEASES("Held leases: script calls per 100 renewals", Goal.AT_MOST, 1),
    RENEW_LATE("Held leases: number renewed late or lost", Goal.AT_MOST, 0),
    HEAP_BYTES_PER_LEASE("Held leases: heap bytes per lease", Goal.AT_MOST, 1024),
    WAIT_CALLS_10K("10,000 waiters, one per lock: script calls per second", Goal.AT_MOST, 20),
    WAIT_CPU_10K("10,000 waiters, one per lock: Redis CPU usage in percent of one processor", Goal.AT_MOST, 3),
    WAIT_CALLS_50K("50,000 waiters, one per lock: script calls per second", Goal.AT_MOST, 100),
    WAIT_CLUSTER_CALLS_10K(
            "10,000 waiters in a Cluster, one per lock: calls per second on all nodes", Goal.AT_MOST, 100),
    WAIT_FREE_CYCLE(
            "Uncontended lock in a client with 10,000 waiters: latency relative to a client without waiters",
            Goal.AT_MOST,
            1.5),
    CANCEL_LEAKS(
            "Acquires cancelled at random moments: leaked locks, keys, waiters, channels and objects", Goal.AT_MOST, 0),
    PERMITS1_VS_LOCK("Uncontended permit, 1 in flight: throughput relative to a plain lock", Goal.AT_LEAST, 0.8),
    PERMITS64_VS_LOCK("Uncontended permit, 64 in flight: throughput relative to a plain lock", Goal.AT_LEAST, 0.8),
    PERMITS_WAITING_VS_REDISSON(
            "64 callers competing for 8 permits: throughput relative to Redisson", Goal.AT_LEAST, 5),
    PERMITS_BYTES("1,000 permit holders of one lock name: Redis bytes per holder", Goal.STATED, 0),
    READERS_VS_REDISSON(
            "64 concurrent readers of a read-write lock: throughput relative to Redisson", Goal.AT_LEAST, 3),
    FENCED_VS_PLAIN_1(
            "Fenced write over R2DBC, 1 connection: throughput relative to an unfenced write", Goal.AT_LEAST, 0.8),
    FENCED_VS_PLAIN_8(
            "Fenced write over R2DBC, 8 connections: throughput relative to an unfenced write", Goal.AT_LEAST, 0.75),
    FENCED_FSYNC_VS_PLAIN_1(
            "Fenced write over R2DBC with `fsync`, 1 connection: throughput relative to an unfenced write",
            Goal.STATED,
            0),
    FENCED_FSYNC_VS_PLAIN_8(
            "Fenced write over R2DBC with `fsync`, 8 connections: throughput relative to an unfenced write",
            Goal.STATED,
            0),
    FENCED_DELAYED_VS_PLAIN_1(
            "Fenced write over R2DBC with a network delay, 1 connection: throughput relative to an unfenced write",
            Goal.STATED,
            0),
    FENCED_DELAYED_VS_PLAIN_8(
            "Fenced write over R2DBC with a network delay, 8 connections: throughput relative to an unfenced write",
            Goal.STATED,
            0),
    FENCED_DELAYED_ROUND_TRIP("Round trip to PostgreSQL with a network delay: milliseconds", Goal.STATED, 0),
    VERTX_FENCED_VS_PLAIN_1(
            "Fenced write over Vert.x, 1 connection: throughput relative to an unfenced write", Goal.AT_LEAST, 0.85),
    VERTX_FENCED_VS_PLAIN_8(
            "Fenced write over Vert.x, 8 connections: throughput relative to an unfenced write", Goal.AT_LEAST, 0.85),
    ROW_FENCED_VS_PLAIN_1(
            "Write with a row fence over R2DBC, 1 connection: throughput relative to an unfenced write",
            Goal.AT_LEAST,
            0.9),
    ROW_FENCED_VS_PLAIN_8(
            "Write with a row fence over R2DBC, 8 connections: throughput relative to an unfenced write",
            Goal.AT_LEAST,
            0.9),
    VERTX_ROW_FENCED_VS_PLAIN_1(
            "Write with a row fence over Vert.x, 1 connection: throughput relative to an unfenced write",
            Goal.AT_LEAST,
            0.95),
    VERTX_ROW_FENCED_VS_PLAIN_8(
            "Write with a row fence over Vert.x, 8 connections: throughput relative to an unfenced write",
            Goal.AT_LEAST,
            0.95),
    VERTX1_VS_REACTOR("Vert.x adapter, 1 in flight: throughput relative to the Reactor API", Goal.AT_LEAST, 0.95),
    VERTX64_VS_REACTOR("Vert.x adapter, 64 in flight: throughput relative to the Reactor API", Goal.AT_LEAST, 0.95),
    VERTX_SHARED1_VS_REACTOR(
            "Vert.x adapter on a shared event loop, 1 in flight: throughput relative to the Reactor API",
            Goal.AT_LEAST,
            0.95),
    VERTX_SHARED64_VS_REACTOR(
            "Vert.x adapter on a shared event loop, 64 in flight: throughput relative to the Reactor API",
            Goal.AT_LEAST,
            0.95),
    MUTINY1_VS_REACTOR("Mutiny adapter, 1 in flight: throughput relative to the Reactor API", Goal.AT_LEAST, 0.95),
    MUTINY64_VS_REACTOR("Mutiny adapter, 64 in flight: throughput relative to the Reactor API", Goal.AT_LEAST, 0.95),
    LOCKED_VS_WITH_LOCK("Uncontended lock with `@Locked`: throughput relative to `withLock`", Goal.AT_LEAST, 0.9),
    METERS_VS_NONE("Uncontended lock with meters: throughput relative to plain `withLock`", Goal.AT_LEAST, 0.9),
    OBSERVATIONS_OFF_VS_NONE(
            "Uncontended lock with observations but no handler: throughput relative to plain `withLock`",
            Goal.AT_LEAST,
            0.97),
    OBSERVATIONS_VS_NONE(
            "Uncontended lock with timed observations: throughput relative to plain `withLock`", Goal.AT_LEAST, 0.9),
    CPU1_VS_BARE("Uncontended lock, 1 in flight: client and server CPU time relative to bare Lettuce", Goal.STATED, 0),
    CPU1_VS_REDISSON("Uncontended lock, 1 in flight: client and server CPU time relative to Redisson", Goal.AT_MOST, 1),
    CPU64_VS_BARE(
            "Uncontended lock, 64 in flight: client and server CPU time relative to bare Lettuce", Goal.STATED, 0),
    CPU64_VS_REDISSON(
            "Uncontended lock, 64 in flight: client and server CPU time relative to Redisson", Goal.AT_MOST, 1),
    DATABASE_CPU1_VS_BARE(
            "Uncontended lock in PostgreSQL, 1 in flight: client and server CPU time relative to bare statements",
            Goal.STATED,
            0),
    DATABASE_CPU8_VS_BARE(
            "Uncontended lock in PostgreSQL, 8 in flight: client and server CPU time relative to bare statements",
            Goal.STATED,
            0),
    DATABASE1_VS_BARE(
            "Uncontended lock in PostgreSQL, 1 in flight: throughput relative to bare statements", Goal.AT_LEAST, 0.85),
    DATABASE8_VS_BARE(
            "Uncontended lock in PostgreSQL, 8 in flight: throughput relative to bare statements", Goal.AT_LEAST, 0.9),
    DATABASE8_VS_SHEDLOCK(
            "Uncontended lock in PostgreSQL, 8 in flight: throughput relative to ShedLock over R2DBC",
            Goal.AT_LEAST,
            1),
    DATABASE8_VS_SPRING(
            "Uncontended lock in PostgreSQL, 8 in flight: throughput relative to Spring Integration", Goal.AT_LEAST, 2),
    DATABASE_HANDOFF_VS_POLL(
            "Hand-off in PostgreSQL: p50 latency relative to Spring Integration, which polls every 100 ms",
            Goal.AT_MOST,
            0.33),
    DATABASE_HANDOFF_ON_JDBC_VS_POLL(
            "Hand-off in PostgreSQL over JDBC: p50 latency relative to Spring Integration", Goal.STATED, 0),
    DATABASE_PURCHASE_VS_REDIS(
            "Fenced write to PostgreSQL: p50 latency with the lock in PostgreSQL relative to the lock in Redis",
            Goal.STATED,
            0),
    MYSQL_FREE1_VS_SHEDLOCK(
            "Uncontended lock in MySQL, 1 in flight: throughput relative to ShedLock", Goal.AT_LEAST, 1),
    MYSQL_FREE8_VS_SHEDLOCK(
            "Uncontended lock in MySQL, 8 in flight: throughput relative to ShedLock", Goal.AT_LEAST, 1),
    MYSQL_FREE1_FSYNC_VS_SHEDLOCK(
            "Uncontended lock in MySQL with `fsync`, 1 in flight: throughput relative to ShedLock", Goal.STATED, 0),
    MYSQL_FREE8_FSYNC_VS_SHEDLOCK(
            "Uncontended lock in MySQL with `fsync`, 8 in flight: throughput relative to ShedLock", Goal.STATED, 0),
    MYSQL_FREE1_VS_SPRING(
            "Uncontended lock in MySQL, 1 in flight: throughput relative to Spring Integration", Goal.AT_LEAST, 1),
    MYSQL_FREE8_VS_SPRING(
            "Uncontended lock in MySQL, 8 in flight: throughput relative to Spring Integration", Goal.AT_LEAST, 1),
    MYSQL_HANDOFF_VS_SHEDLOCK(
            "Hand-off in MySQL: p50 latency relative to ShedLock, retried every 100 ms", Goal.AT_MOST, 0.1),
    MYSQL_HANDOFF_VS_SPRING(
            "Hand-off in MySQL: p50 latency relative to Spring Integration, which polls every 100 ms",
            Goal.AT_MOST,
            0.1),
    MYSQL_HANDOFF_VS_EAGER_SHEDLOCK(
            "Hand-off in MySQL: p50 latency relative to ShedLock, retried every 10 ms", Goal.STATED, 0),
    MYSQL_HANDOFF_VS_EAGER_SPRING(
            "Hand-off in MySQL: p50 latency relative to Spring Integration, polling every 10 ms", Goal.STATED, 0),
    MYSQL_HANDOFF_ON_JDBC_VS_SPRING(
            "Hand-off in MySQL over JDBC: p50 latency relative to Spring Integration", Goal.STATED, 0),
    MYSQL_LOCKING1_VS_PLAIN(
            "Write to MySQL, locking check, 1 connection: throughput relative to an unfenced write",
            Goal.AT_LEAST,
            0.75),
    MYSQL_LOCKING8_VS_PLAIN(
            "Write to MySQL, locking check, 8 connections: throughput relative to an unfenced write",
            Goal.AT_LEAST,
            0.75),
    MYSQL_LOCKING1_FSYNC_VS_PLAIN(
            "Write to MySQL with `fsync`, locking check, 1 connection: throughput relative to an unfenced write",
            Goal.STATED,
            0),
    MYSQL_LOCKING8_FSYNC_VS_PLAIN(
            "Write to MySQL with `fsync`, locking check, 8 connections: throughput relative to an unfenced write",
            Goal.STATED,
            0),
    MYSQL_ROW1_VS_PLAIN(
            "Write to MySQL, row fence, 1 connection: throughput relative to an unfenced write", Goal.AT_LEAST, 0.75),
    MYSQL_ROW8_VS_PLAIN(
            "Write to MySQL, row fence, 8 connections: throughput relative to an unfenced write", Goal.AT_LEAST, 0.75),
    MYSQL_WRITING1_VS_PLAIN(
            "Write to MySQL, writing check, 1 connection: throughput relative to an unfenced write", Goal.STATED, 0),
    MYSQL_WRITING8_VS_PLAIN(
            "Write to MySQL, writing check, 8 connections: throughput relative to an unfenced write", Goal.STATED, 0),
    MYSQL_WRITING1_VS_TRANSACTION(
            "Write to MySQL, writing check, 1 connection: throughput relative to an unfenced transaction",
            Goal.AT_LEAST,
            0.75),
    MYSQL_WRITING8_VS_TRANSACTION(
            "Write to MySQL, writing check, 8 connections: throughput relative to an unfenced transaction",
            Goal.AT_LEAST,
            0.75),
    MARIADB_FREE1_VS_SHEDLOCK(
            "Uncontended lock in MariaDB, 1 in flight: throughput relative to ShedLock", Goal.AT_LEAST, 1),
    MARIADB_FREE8_VS_SHEDLOCK(
            "Uncontended lock in MariaDB, 8 in flight: throughput relative to ShedLock", Goal.AT_LEAST, 1),
    MARIADB_FREE1_FSYNC_VS_SHEDLOCK(
            "Uncontended lock in MariaDB with `fsync`, 1 in flight: throughput relative to ShedLock", Goal.STATED, 0),
    MARIADB_FREE8_FSYNC_VS_SHEDLOCK(
            "Uncontended lock in MariaDB with `fsync`, 8 in flight: throughput relative to ShedLock", Goal.STATED, 0),
    MARIADB_FREE1_VS_SPRING(
            "Uncontended lock in MariaDB, 1 in flight: throughput relative to Spring Integration", Goal.AT_LEAST, 1),
    MARIADB_FREE8_VS_SPRING(
            "Uncontended lock in MariaDB, 8 in flight: throughput relative to Spring Integration", Goal.AT_LEAST, 1),
    MARIADB_HANDOFF_VS_SHEDLOCK(
            "Hand-off in MariaDB: p50 latency relative to ShedLock, retried every 100 ms", Goal.AT_MOST, 0.1),
    MARIADB_HANDOFF_VS_SPRING(
            "Hand-off in MariaDB: p50 latency relative to Spring Integration, which polls every 100 ms",
            Goal.AT_MOST,
            0.1),
    MARIADB_HANDOFF_VS_EAGER_SHEDLOCK(
            "Hand-off in MariaDB: p50 latency relative to ShedLock, retried every 10 ms", Goal.STATED, 0),
    MARIADB_HANDOFF_VS_EAGER_SPRING(
            "Hand-off in MariaDB: p50 latency relative to Spring Integration, polling every 10 ms", Goal.STATED, 0),
    MARIADB_HANDOFF_ON_JDBC_VS_SPRING(
            "Hand-off in MariaDB over JDBC: p50 latency relative to Spring Integration", Goal.STATED, 0),
    MARIADB_LOCKING1_VS_PLAIN(
            "Write to MariaDB, locking check, 1 connection: throughput relative to an unfenced write",
            Goal.AT_LEAST,
            0.75),
    MARIADB_LOCKING8_VS_PLAIN(
            "Write to MariaDB, locking check, 8 connections: throughput relative to an unfenced write",
            Goal.AT_LEAST,
            0.75),
    MARIADB_LOCKING1_FSYNC_VS_PLAIN(
            "Write to MariaDB with `fsync`, locking check, 1 connection: throughput relative to an unfenced write",
            Goal.STATED,
            0),
    MARIADB_LOCKING8_FSYNC_VS_PLAIN(
            "Write to MariaDB with `fsync`, locking check, 8 connections: throughput relative to an unfenced write",
            Goal.STATED,
            0),
    MARIADB_ROW1_VS_PLAIN(
            "Write to MariaDB, row fence, 1 connection: throughput relative to an unfenced write", Goal.AT_LEAST, 0.75),
    MARIADB_ROW8_VS_PLAIN(
            "Write to MariaDB, row fence, 8 connections: throughput relative to an unfenced write",
            Goal.AT_LEAST,
            0.75),
    MARIADB_WRITING1_VS_PLAIN(
            "Write to MariaDB, writing check, 1 connection: throughput relative to an unfenced write", Goal.STATED, 0),
    MARIADB_WRITING8_VS_PLAIN(
            "Write to MariaDB, writing check, 8 connections: throughput relative to an unfenced write", Goal.STATED, 0),
    MARIADB_WRITING1_VS_TRANSACTION(
            "Write to MariaDB, writing check, 1 connection: throughput relative to an unfenced transaction",
            Goal.AT_LEAST,
            0.75),
    MARIADB_WRITING8_VS_TRANSACTION(
            "Write to MariaDB, writing check, 8 connections: throughput relative to an unfenced transaction",
            Goal.AT_LEAST,
            0.75),
    BYTES_PER_CYCLE("Uncontended lock, 1 in flight: bytes allocated per cycle", Goal.AT_MOST, 4_500),
    BYTES_PER_CYCLE_REDISSON("Uncontended lock, 1 in flight: bytes allocated per cycle by Redisson", Goal.STATED, 0),
    BYTES_PER_CYCLE_64("Uncontended lock, 64 in flight: bytes allocated per cycle", Goal.AT_MOST, 2_800),
    ETCD1_VS_BARE("Uncontended lock in etcd, 1 in flight: throughput relative to bare requests", Goal.AT_LEAST, 0.85),
    ETCD64_VS_BARE("Uncontended lock in etcd, 64 in flight: throughput relative to bare requests", Goal.AT_LEAST, 0.85),
    ETCD_HANDOFF_P50_VS_LOCK_API("Hand-off in etcd: p50 latency relative to etcd's Lock API", Goal.AT_MOST, 0.6),
    ZOOKEEPER1_VS_BARE(
            "Uncontended lock in ZooKeeper, 1 in flight: throughput relative to bare requests", Goal.AT_LEAST, 0.8),
    ZOOKEEPER64_VS_BARE(
            "Uncontended lock in ZooKeeper, 64 in flight: throughput relative to bare requests", Goal.AT_LEAST, 0.8),
    ZOOKEEPER1_VS_CURATOR(
            "Uncontended lock in ZooKeeper, 1 in flight: throughput relative to Curator", Goal.AT_LEAST, 1.5),
    ZOOKEEPER64_VS_CURATOR(
            "Uncontended lock in ZooKeeper, 64 in flight: throughput relative to Curator", Goal.AT_LEAST, 2),
    ZOOKEEPER_HANDOFF_P50_VS_CURATOR("Hand-off in ZooKeeper: p50 latency relative to Curator", Goal.AT_MOST, 0.6);

    /** The metrics that other load on the machine barely affects. */
    private static final Set<Metric> STEADY = EnumSet.of(
            SALE_POSTGRES_ROUND_TRIPS,
            SALE_REDIS_ROUND_TRIPS,
            SALE_WAL_SYNCS,
            SALE_REACTOR_COMMITS,
            SALE_VERTX_COMMITS,
            SALE_SPRING_COMMITS,
            SALE_JPA_COMMITS,
            SALE_SAME_DATABASE_COMMITS,
            SALE_JPA_SAME_DATABASE_COMMITS,
            SALE_REACTOR_BYTES,
            SALE_VERTX_BYTES,
            SALE_SPRING_BYTES,
            SALE_JPA_BYTES,
            SALE_SAME_DATABASE_BYTES,
            SALE_JPA_SAME_DATABASE_BYTES,
            SALE_MYSQL_ROUND_TRIPS,
            SALE_MARIADB_ROUND_TRIPS,
            HOT_REMOTE_EVALSHA_PER_HANDOFF,
            HOT_REMOTE_FAIRNESS,
            RENEW_CALLS_PER_100_LEASES,
            HEAP_BYTES_PER_LEASE,
            WAIT_CALLS_10K,
            WAIT_CPU_10K,
            WAIT_CALLS_50K,
            WAIT_CLUSTER_CALLS_10K,
            CANCEL_LEAKS,
            PERMITS_BYTES,
            CPU1_VS_BARE,
            CPU1_VS_REDISSON,
            CPU64_VS_BARE,
            CPU64_VS_REDISSON,
            DATABASE_CPU1_VS_BARE,
            DATABASE_CPU8_VS_BARE,
            BYTES_PER_CYCLE,
            BYTES_PER_CYCLE_REDISSON,
            BYTES_PER_CYCLE_64);

    private final String title;
    private final Goal goal;
    private final double bound;

    private enum Goal {
        AT_LEAST,
        AT_MOST,
        STATED
    }

    Metric(String title, Goal goal, double bound) {
        this.title = title;
        this.goal = goal;
        this.bound = bound;
    }

    /** Returns the key in JSON. */
    public String json() {
        return name().toLowerCase(Locale.ROOT);
    }

    static String names(Set<Metric> metrics) {
        return metrics.stream().sorted().map(Metric::json).collect(Collectors.joining(", "));
    }

    /** Returns the row label for the report. */
    public String title() {
        return title;
    }

    /** Returns whether the value measures work instead of elapsed time, so that other load barely affects it. */
    public boolean isSteady() {
        return STEADY.contains(this);
    }

    /** Returns the goal as text for the report. */
    public String goal() {
        String number = String.format(Locale.ROOT, bound == Math.rint(bound) ? "%,.0f" : "%s", bound);
        return switch (goal) {
            case AT_LEAST -> "at least " + number;
            case AT_MOST -> "at most " + number;
            case STATED -> "none";
        };
    }

    /** Returns whether the measurement has a goal. */
    public boolean hasGoal() {
        return goal != Goal.STATED;
    }

    /**
     * Returns whether a value meets the goal.
     *
     * @param value the measured value
     */
    public boolean isReached(double value) {
        return switch (goal) {
            case AT_LEAST -> value >= bound;
            case AT_MOST -> value <= bound;
            case STATED -> true;
        };
    }
}
