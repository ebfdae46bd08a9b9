package io.reactivelock.speed.harness;

import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The values of a run that have a goal. Their names in lower case are the keys of the JSON object. */
public enum Metric {
    SALE_REACTOR_LONE(in("sale").atLeast(0.9), "Sale with Reactor, 1 in flight: throughput relative to Redisson"),
    SALE_REACTOR_ITEMS(in("sale").atLeast(1), "Sale with Reactor, 16 items: throughput relative to Redisson"),
    SALE_REACTOR_HOT(in("sale").atLeast(1.4), "Sale with Reactor, 16 on one item: throughput relative to Redisson"),
    SALE_REACTOR_NEW_NAMES(in("sale"), "Sale with Reactor, new names: throughput relative to Redisson"),
    SALE_VERTX_LONE(in("sale").atLeast(0.9), "Sale with Vert.x, 1 in flight: throughput relative to Redisson"),
    SALE_VERTX_ITEMS(in("sale").atLeast(1), "Sale with Vert.x, 16 items: throughput relative to Redisson"),
    SALE_VERTX_HOT(in("sale").atLeast(1.4), "Sale with Vert.x, 16 on one item: throughput relative to Redisson"),
    SALE_VERTX_NEW_NAMES(in("sale"), "Sale with Vert.x, new names: throughput relative to Redisson"),
    SALE_SPRING_LONE(in("sale").atLeast(0.7), "Sale with `@Locked`, 1 in flight: throughput relative to Redisson"),
    SALE_SPRING_ITEMS(in("sale").atLeast(0.75), "Sale with `@Locked`, 16 items: throughput relative to Redisson"),
    SALE_SPRING_HOT(in("sale").atLeast(0.9), "Sale with `@Locked`, 16 on one item: throughput relative to Redisson"),
    SALE_SPRING_NEW_NAMES(in("sale"), "Sale with `@Locked`, new names: throughput relative to Redisson"),
    SALE_JPA_LONE(in("sale").atLeast(0.7), "Sale with JPA, 1 in flight: throughput relative to Redisson"),
    SALE_JPA_ITEMS(in("sale").atLeast(0.75), "Sale with JPA, 16 items: throughput relative to Redisson"),
    SALE_JPA_HOT(in("sale").atLeast(0.9), "Sale with JPA, 16 on one item: throughput relative to Redisson"),
    SALE_JPA_NEW_NAMES(in("sale"), "Sale with JPA, new names: throughput relative to Redisson"),
    SALE_SAME_DATABASE_LONE(
            in("sale").atLeast(0.9), "Sale with locks in PostgreSQL, 1 in flight: throughput relative to Redisson"),
    SALE_SAME_DATABASE_ITEMS(
            in("sale").atLeast(0.9), "Sale with locks in PostgreSQL, 16 items: throughput relative to Redisson"),
    SALE_SAME_DATABASE_HOT(
            in("sale").atLeast(1), "Sale with locks in PostgreSQL, 16 on one item: throughput relative to Redisson"),
    SALE_SAME_DATABASE_NEW_NAMES(
            in("sale"), "Sale with locks in PostgreSQL, new names: throughput relative to Redisson"),
    SALE_DELAYED_ROUND_TRIP(in("sale-delayed"), "Sale with network delay: milliseconds of a round trip to PostgreSQL"),
    SALE_POSTGRES_ROUND_TRIPS(in("sale-counts").steady(), "Sale with Reactor: round trips to PostgreSQL"),
    SALE_REDIS_ROUND_TRIPS(in("sale-counts").steady(), "Sale with Reactor: round trips to Redis"),
    SALE_WAL_SYNCS(in("sale-counts").steady(), "Sale with Reactor: commits that wait for the disk"),
    SALE_REACTOR_COMMITS(in("sale-counts").steady(), "Sale with Reactor: durable commits relative to Redisson"),
    SALE_VERTX_COMMITS(in("sale-counts").steady(), "Sale with Vert.x: durable commits relative to Redisson"),
    SALE_SPRING_COMMITS(in("sale-counts").steady(), "Sale with `@Locked`: durable commits relative to Redisson"),
    SALE_JPA_COMMITS(in("sale-counts").steady(), "Sale with JPA: durable commits relative to Redisson"),
    SALE_SAME_DATABASE_COMMITS(
            in("sale-counts").steady(), "Sale with locks in PostgreSQL: durable commits relative to Redisson"),
    SALE_JPA_SAME_DATABASE_COMMITS(
            in("sale-counts").atMost(2).steady(),
            "Sale with JPA and locks in PostgreSQL: durable commits relative to Redisson"),
    SALE_REACTOR_BYTES(in("sale-counts").steady(), "Sale with Reactor: allocated bytes relative to Redisson"),
    SALE_VERTX_BYTES(in("sale-counts").steady(), "Sale with Vert.x: allocated bytes relative to Redisson"),
    SALE_SPRING_BYTES(
            in("sale-counts").atMost(1.7).steady(), "Sale with `@Locked`: allocated bytes relative to Redisson"),
    SALE_JPA_BYTES(in("sale-counts").atMost(2).steady(), "Sale with JPA: allocated bytes relative to Redisson"),
    SALE_SAME_DATABASE_BYTES(
            in("sale-counts").steady(), "Sale with locks in PostgreSQL: allocated bytes relative to Redisson"),
    SALE_JPA_SAME_DATABASE_BYTES(
            in("sale-counts").steady(), "Sale with JPA and locks in PostgreSQL: allocated bytes relative to Redisson"),
    SALE_MYSQL_ROUND_TRIPS(in("sale-mysql-counts").steady(), "Sale with Reactor: round trips to MySQL"),
    SALE_MARIADB_ROUND_TRIPS(in("sale-mariadb-counts").steady(), "Sale with Reactor: round trips to MariaDB"),
    RIVALS_POSTGRESQL_STARTER_LONE(
            in("rivals").atLeast(1),
            "The starter's default on PostgreSQL, 1 in flight: sales relative to Spring Integration"),
    RIVALS_POSTGRESQL_STARTER_ITEMS(
            in("rivals").atLeast(1),
            "The starter's default on PostgreSQL, 16 items: sales relative to Spring Integration"),
    RIVALS_POSTGRESQL_STARTER_HOT(
            in("rivals").atLeast(1),
            "The starter's default on PostgreSQL, 16 on one item: sales relative to Spring Integration"),
    RIVALS_POSTGRESQL_STARTER_NEW_NAMES(
            in("rivals"), "The starter's default on PostgreSQL, new names: sales relative to Spring Integration"),
    RIVALS_POSTGRESQL_JDBC_LONE(
            in("rivals").atLeast(0.9),
            "Locks in Redis, fence in PostgreSQL, 1 in flight: sales relative to a fence by hand"),
    RIVALS_POSTGRESQL_JDBC_ITEMS(
            in("rivals").atLeast(0.9),
            "Locks in Redis, fence in PostgreSQL, 16 items: sales relative to a fence by hand"),
    RIVALS_POSTGRESQL_JDBC_HOT(
            in("rivals").atLeast(0.9),
            "Locks in Redis, fence in PostgreSQL, 16 on one item: sales relative to a fence by hand"),
    RIVALS_POSTGRESQL_JDBC_NEW_NAMES(
            in("rivals"), "Locks in Redis, fence in PostgreSQL, new names: sales relative to a fence by hand"),
    RIVALS_MARIADB_STARTER_LONE(
            in("rivals-mariadb").atLeast(0.8),
            "The starter's default on MariaDB, 1 in flight: sales relative to Spring Integration"),
    RIVALS_MARIADB_STARTER_ITEMS(
            in("rivals-mariadb").atLeast(0.8),
            "The starter's default on MariaDB, 16 items: sales relative to Spring Integration"),
    RIVALS_MARIADB_STARTER_HOT(
            in("rivals-mariadb").atLeast(1),
            "The starter's default on MariaDB, 16 on one item: sales relative to Spring Integration"),
    RIVALS_MARIADB_STARTER_NEW_NAMES(
            in("rivals-mariadb"), "The starter's default on MariaDB, new names: sales relative to Spring Integration"),
    RIVALS_MARIADB_JDBC_LONE(
            in("rivals-mariadb").atLeast(0.75),
            "Locks in Redis, fence in MariaDB, 1 in flight: sales relative to a fence by hand"),
    RIVALS_MARIADB_JDBC_ITEMS(
            in("rivals-mariadb").atLeast(0.75),
            "Locks in Redis, fence in MariaDB, 16 items: sales relative to a fence by hand"),
    RIVALS_MARIADB_JDBC_HOT(
            in("rivals-mariadb").atLeast(0.75),
            "Locks in Redis, fence in MariaDB, 16 on one item: sales relative to a fence by hand"),
    RIVALS_MARIADB_JDBC_NEW_NAMES(
            in("rivals-mariadb"), "Locks in Redis, fence in MariaDB, new names: sales relative to a fence by hand"),
    FREE1_VS_BARE(in("free-cycle").atLeast(0.9), "Uncontended lock, 1 in flight: throughput relative to bare Lettuce"),
    FREE1_VS_REDISSON(in("free-cycle").atLeast(1.6), "Uncontended lock, 1 in flight: throughput relative to Redisson"),
    FREE64_VS_BARE(
            in("free-cycle").atLeast(2.0), "Uncontended lock, 64 in flight: throughput relative to bare Lettuce"),
    FREE64_VS_REDISSON(in("free-cycle").atLeast(6), "Uncontended lock, 64 in flight: throughput relative to Redisson"),
    FREE1024_VS_BARE(
            in("free-cycle").atLeast(3), "Uncontended lock, 1,024 in flight: throughput relative to bare Lettuce"),
    HOT_LOCAL_VS_REDISSON(
            in("hot-key").atLeast(25), "Contended lock, 100 waiters in one client: throughput relative to Redisson"),
    HOT_REMOTE_VS_REDISSON(
            in("hot-key").atLeast(3),
            "Contended lock, 16 clients with one waiter each: throughput relative to Redisson"),
    HOT_REMOTE_EVALSHA_PER_HANDOFF(
            in("hot-key").atMost(2).steady(), "Contended lock, 16 clients: script calls per hand-off"),
    HOT_REMOTE_FAIRNESS(
            in("hot-key").atLeast(0.8).steady(),
            "Contended lock, 16 clients: fairness (fewest grants per client divided by most)"),
    HANDOFF_P50_VS_REDISSON(
            in("hand-off").atMost(0.6), "Hand-off between two clients: p50 latency relative to Redisson"),
    HANDOFF_P99_VS_REDISSON(
            in("hand-off").atMost(0.5), "Hand-off between two clients: p99 latency relative to Redisson"),
    RENEW_CALLS_PER_100_LEASES(in("renewal").atMost(1).steady(), "Held leases: script calls per 100 renewals"),
    RENEW_LATE(in("renewal").atMost(0), "Held leases: number renewed late or lost"),
    HEAP_BYTES_PER_LEASE(in("renewal").atMost(1024).steady(), "Held leases: heap bytes per lease"),
    WAIT_CALLS_10K(in("waiting").atMost(20).steady(), "10,000 waiters, one per lock: script calls per second"),
    WAIT_CPU_10K(
            in("waiting").atMost(3).steady(),
            "10,000 waiters, one per lock: Redis CPU usage in percent of one processor"),
    WAIT_CALLS_50K(in("waiting").atMost(100).steady(), "50,000 waiters, one per lock: script calls per second"),
    WAIT_CLUSTER_CALLS_10K(
            in("cluster").atMost(100).steady(),
            "10,000 waiters in a Cluster, one per lock: calls per second on all nodes"),
    WAIT_FREE_CYCLE(
            in("waiting").atMost(1.5),
            "Uncontended lock in a client with 10,000 waiters: latency relative to a client without waiters"),
    CANCEL_LEAKS(
            in("cancel").atMost(0).steady(),
            "Acquires cancelled at random moments: leaked locks, keys, waiters, channels and objects"),
    PERMITS1_VS_LOCK(
            in("permits").atLeast(0.8), "Uncontended permit, 1 in flight: throughput relative to a plain lock"),
    PERMITS64_VS_LOCK(
            in("permits").atLeast(0.8), "Uncontended permit, 64 in flight: throughput relative to a plain lock"),
    PERMITS_WAITING_VS_REDISSON(
            in("permits").atLeast(5), "64 callers competing for 8 permits: throughput relative to Redisson"),
    PERMITS_BYTES(in("permits").steady(), "1,000 permit holders of one lock name: Redis bytes per holder"),
    READERS_VS_REDISSON(
            in("permits").atLeast(3), "64 concurrent readers of a read-write lock: throughput relative to Redisson"),
    FENCED_VS_PLAIN_1(
            in("fenced").atLeast(0.8),
            "Fenced write over R2DBC, 1 connection: throughput relative to an unfenced write"),
    FENCED_VS_PLAIN_8(
            in("fenced").atLeast(0.75),
            "Fenced write over R2DBC, 8 connections: throughput relative to an unfenced write"),
    FENCED_FSYNC_VS_PLAIN_1(
            in("fenced"),
            "Fenced write over R2DBC with `fsync`, 1 connection: throughput relative to an unfenced write"),
    FENCED_FSYNC_VS_PLAIN_8(
            in("fenced"),
            "Fenced write over R2DBC with `fsync`, 8 connections: throughput relative to an unfenced write"),
    FENCED_DELAYED_VS_PLAIN_1(
            in("fenced"),
            "Fenced write over R2DBC with a network delay, 1 connection: throughput relative to an unfenced write"),
    FENCED_DELAYED_VS_PLAIN_8(
            in("fenced"),
            "Fenced write over R2DBC with a network delay, 8 connections: throughput relative to an unfenced write"),
    FENCED_DELAYED_ROUND_TRIP(in("fenced"), "Round trip to PostgreSQL with a network delay: milliseconds"),
    VERTX_FENCED_VS_PLAIN_1(
            in("fenced").atLeast(0.85),
            "Fenced write over Vert.x, 1 connection: throughput relative to an unfenced write"),
    VERTX_FENCED_VS_PLAIN_8(
            in("fenced").atLeast(0.85),
            "Fenced write over Vert.x, 8 connections: throughput relative to an unfenced write"),
    ROW_FENCED_VS_PLAIN_1(
            in("fenced").atLeast(0.9),
            "Write with a row fence over R2DBC, 1 connection: throughput relative to an unfenced write"),
    ROW_FENCED_VS_PLAIN_8(
            in("fenced").atLeast(0.9),
            "Write with a row fence over R2DBC, 8 connections: throughput relative to an unfenced write"),
    VERTX_ROW_FENCED_VS_PLAIN_1(
            in("fenced").atLeast(0.95),
            "Write with a row fence over Vert.x, 1 connection: throughput relative to an unfenced write"),
    VERTX_ROW_FENCED_VS_PLAIN_8(
            in("fenced").atLeast(0.95),
            "Write with a row fence over Vert.x, 8 connections: throughput relative to an unfenced write"),
    VERTX1_VS_REACTOR(
            in("adapter").atLeast(0.95), "Vert.x adapter, 1 in flight: throughput relative to the Reactor API"),
    VERTX64_VS_REACTOR(
            in("adapter").atLeast(0.95), "Vert.x adapter, 64 in flight: throughput relative to the Reactor API"),
    VERTX_SHARED1_VS_REACTOR(
            in("adapter").atLeast(0.95),
            "Vert.x adapter on a shared event loop, 1 in flight: throughput relative to the Reactor API"),
    VERTX_SHARED64_VS_REACTOR(
            in("adapter").atLeast(0.95),
            "Vert.x adapter on a shared event loop, 64 in flight: throughput relative to the Reactor API"),
    MUTINY1_VS_REACTOR(
            in("adapter").atLeast(0.95), "Mutiny adapter, 1 in flight: throughput relative to the Reactor API"),
    MUTINY64_VS_REACTOR(
            in("adapter").atLeast(0.95), "Mutiny adapter, 64 in flight: throughput relative to the Reactor API"),
    LOCKED_VS_WITH_LOCK(
            in("spring").atLeast(0.9), "Uncontended lock with `@Locked`: throughput relative to `withLock`"),
    METERS_VS_NONE(in("spring").atLeast(0.9), "Uncontended lock with meters: throughput relative to plain `withLock`"),
    OBSERVATIONS_OFF_VS_NONE(
            in("spring").atLeast(0.97),
            "Uncontended lock with observations but no handler: throughput relative to plain `withLock`"),
    OBSERVATIONS_VS_NONE(
            in("spring").atLeast(0.9),
            "Uncontended lock with timed observations: throughput relative to plain `withLock`"),
    CPU1_VS_BARE(
            in("free-cycle").steady(),
            "Uncontended lock, 1 in flight: client and server CPU time relative to bare Lettuce"),
    CPU1_VS_REDISSON(
            in("free-cycle").atMost(1).steady(),
            "Uncontended lock, 1 in flight: client and server CPU time relative to Redisson"),
    CPU64_VS_BARE(
            in("free-cycle").steady(),
            "Uncontended lock, 64 in flight: client and server CPU time relative to bare Lettuce"),
    CPU64_VS_REDISSON(
            in("free-cycle").atMost(1).steady(),
            "Uncontended lock, 64 in flight: client and server CPU time relative to Redisson"),
    DATABASE_CPU1_VS_BARE(
            in("database").steady(),
            "Uncontended lock in PostgreSQL, 1 in flight: client and server CPU time relative to bare statements"),
    DATABASE_CPU8_VS_BARE(
            in("database").steady(),
            "Uncontended lock in PostgreSQL, 8 in flight: client and server CPU time relative to bare statements"),
    DATABASE1_VS_BARE(
            in("database").atLeast(0.85),
            "Uncontended lock in PostgreSQL, 1 in flight: throughput relative to bare statements"),
    DATABASE8_VS_BARE(
            in("database").atLeast(0.9),
            "Uncontended lock in PostgreSQL, 8 in flight: throughput relative to bare statements"),
    DATABASE8_VS_SHEDLOCK(
            in("database").atLeast(1),
            "Uncontended lock in PostgreSQL, 8 in flight: throughput relative to ShedLock over R2DBC"),
    DATABASE8_VS_SPRING(
            in("database").atLeast(2),
            "Uncontended lock in PostgreSQL, 8 in flight: throughput relative to Spring Integration"),
    DATABASE_HANDOFF_VS_POLL(
            in("hand-off-postgresql").atMost(0.33),
            "Hand-off in PostgreSQL: p50 latency relative to Spring Integration, which polls every 100 ms"),
    DATABASE_HANDOFF_ON_JDBC_VS_POLL(
            in("hand-off-postgresql"), "Hand-off in PostgreSQL over JDBC: p50 latency relative to Spring Integration"),
    DATABASE_PURCHASE_VS_REDIS(
            in("database"),
            "Fenced write to PostgreSQL: p50 latency with the lock in PostgreSQL relative to the lock in Redis"),
    MYSQL_FREE1_VS_SHEDLOCK(
            in("mysql").atLeast(1), "Uncontended lock in MySQL, 1 in flight: throughput relative to ShedLock"),
    MYSQL_FREE8_VS_SHEDLOCK(
            in("mysql").atLeast(1), "Uncontended lock in MySQL, 8 in flight: throughput relative to ShedLock"),
    MYSQL_FREE1_FSYNC_VS_SHEDLOCK(
            in("mysql"), "Uncontended lock in MySQL with `fsync`, 1 in flight: throughput relative to ShedLock"),
    MYSQL_FREE8_FSYNC_VS_SHEDLOCK(
            in("mysql"), "Uncontended lock in MySQL with `fsync`, 8 in flight: throughput relative to ShedLock"),
    MYSQL_FREE1_VS_SPRING(
            in("mysql").atLeast(1),
            "Uncontended lock in MySQL, 1 in flight: throughput relative to Spring Integration"),
    MYSQL_FREE8_VS_SPRING(
            in("mysql").atLeast(1),
            "Uncontended lock in MySQL, 8 in flight: throughput relative to Spring Integration"),
    MYSQL_HANDOFF_VS_SHEDLOCK(
            in("hand-off-mysql").atMost(0.1),
            "Hand-off in MySQL: p50 latency relative to ShedLock, retried every 100 ms"),
    MYSQL_HANDOFF_VS_SPRING(
            in("hand-off-mysql").atMost(0.1),
            "Hand-off in MySQL: p50 latency relative to Spring Integration, which polls every 100 ms"),
    MYSQL_HANDOFF_VS_EAGER_SHEDLOCK(
            in("hand-off-mysql"), "Hand-off in MySQL: p50 latency relative to ShedLock, retried every 10 ms"),
    MYSQL_HANDOFF_VS_EAGER_SPRING(
            in("hand-off-mysql"), "Hand-off in MySQL: p50 latency relative to Spring Integration, polling every 10 ms"),
    MYSQL_HANDOFF_ON_JDBC_VS_SPRING(
            in("hand-off-mysql"), "Hand-off in MySQL over JDBC: p50 latency relative to Spring Integration"),
    MYSQL_LOCKING1_VS_PLAIN(
            in("mysql").atLeast(0.75),
            "Write to MySQL, locking check, 1 connection: throughput relative to an unfenced write"),
    MYSQL_LOCKING8_VS_PLAIN(
            in("mysql").atLeast(0.75),
            "Write to MySQL, locking check, 8 connections: throughput relative to an unfenced write"),
    MYSQL_LOCKING1_FSYNC_VS_PLAIN(
            in("mysql"),
            "Write to MySQL with `fsync`, locking check, 1 connection: throughput relative to an unfenced write"),
    MYSQL_LOCKING8_FSYNC_VS_PLAIN(
            in("mysql"),
            "Write to MySQL with `fsync`, locking check, 8 connections: throughput relative to an unfenced write"),
    MYSQL_ROW1_VS_PLAIN(
            in("mysql").atLeast(0.75),
            "Write to MySQL, row fence, 1 connection: throughput relative to an unfenced write"),
    MYSQL_ROW8_VS_PLAIN(
            in("mysql").atLeast(0.75),
            "Write to MySQL, row fence, 8 connections: throughput relative to an unfenced write"),
    MYSQL_WRITING1_VS_PLAIN(
            in("mysql"), "Write to MySQL, writing check, 1 connection: throughput relative to an unfenced write"),
    MYSQL_WRITING8_VS_PLAIN(
            in("mysql"), "Write to MySQL, writing check, 8 connections: throughput relative to an unfenced write"),
    MYSQL_WRITING1_VS_TRANSACTION(
            in("mysql").atLeast(0.75),
            "Write to MySQL, writing check, 1 connection: throughput relative to an unfenced transaction"),
    MYSQL_WRITING8_VS_TRANSACTION(
            in("mysql").atLeast(0.75),
            "Write to MySQL, writing check, 8 connections: throughput relative to an unfenced transaction"),
    MARIADB_FREE1_VS_SHEDLOCK(
            in("mariadb").atLeast(1), "Uncontended lock in MariaDB, 1 in flight: throughput relative to ShedLock"),
    MARIADB_FREE8_VS_SHEDLOCK(
            in("mariadb").atLeast(1), "Uncontended lock in MariaDB, 8 in flight: throughput relative to ShedLock"),
    MARIADB_FREE1_FSYNC_VS_SHEDLOCK(
            in("mariadb"), "Uncontended lock in MariaDB with `fsync`, 1 in flight: throughput relative to ShedLock"),
    MARIADB_FREE8_FSYNC_VS_SHEDLOCK(
            in("mariadb"), "Uncontended lock in MariaDB with `fsync`, 8 in flight: throughput relative to ShedLock"),
    MARIADB_FREE1_VS_SPRING(
            in("mariadb").atLeast(1),
            "Uncontended lock in MariaDB, 1 in flight: throughput relative to Spring Integration"),
    MARIADB_FREE8_VS_SPRING(
            in("mariadb").atLeast(1),
            "Uncontended lock in MariaDB, 8 in flight: throughput relative to Spring Integration"),
    MARIADB_HANDOFF_VS_SHEDLOCK(
            in("hand-off-mariadb").atMost(0.1),
            "Hand-off in MariaDB: p50 latency relative to ShedLock, retried every 100 ms"),
    MARIADB_HANDOFF_VS_SPRING(
            in("hand-off-mariadb").atMost(0.1),
            "Hand-off in MariaDB: p50 latency relative to Spring Integration, which polls every 100 ms"),
    MARIADB_HANDOFF_VS_EAGER_SHEDLOCK(
            in("hand-off-mariadb"), "Hand-off in MariaDB: p50 latency relative to ShedLock, retried every 10 ms"),
    MARIADB_HANDOFF_VS_EAGER_SPRING(
            in("hand-off-mariadb"),
            "Hand-off in MariaDB: p50 latency relative to Spring Integration, polling every 10 ms"),
    MARIADB_HANDOFF_ON_JDBC_VS_SPRING(
            in("hand-off-mariadb"), "Hand-off in MariaDB over JDBC: p50 latency relative to Spring Integration"),
    MARIADB_LOCKING1_VS_PLAIN(
            in("mariadb").atLeast(0.75),
            "Write to MariaDB, locking check, 1 connection: throughput relative to an unfenced write"),
    MARIADB_LOCKING8_VS_PLAIN(
            in("mariadb").atLeast(0.75),
            "Write to MariaDB, locking check, 8 connections: throughput relative to an unfenced write"),
    MARIADB_LOCKING1_FSYNC_VS_PLAIN(
            in("mariadb"),
            "Write to MariaDB with `fsync`, locking check, 1 connection: throughput relative to an unfenced write"),
    MARIADB_LOCKING8_FSYNC_VS_PLAIN(
            in("mariadb"),
            "Write to MariaDB with `fsync`, locking check, 8 connections: throughput relative to an unfenced write"),
    MARIADB_ROW1_VS_PLAIN(
            in("mariadb").atLeast(0.75),
            "Write to MariaDB, row fence, 1 connection: throughput relative to an unfenced write"),
    MARIADB_ROW8_VS_PLAIN(
            in("mariadb").atLeast(0.75),
            "Write to MariaDB, row fence, 8 connections: throughput relative to an unfenced write"),
    MARIADB_WRITING1_VS_PLAIN(
            in("mariadb"), "Write to MariaDB, writing check, 1 connection: throughput relative to an unfenced write"),
    MARIADB_WRITING8_VS_PLAIN(
            in("mariadb"), "Write to MariaDB, writing check, 8 connections: throughput relative to an unfenced write"),
    MARIADB_WRITING1_VS_TRANSACTION(
            in("mariadb").atLeast(0.75),
            "Write to MariaDB, writing check, 1 connection: throughput relative to an unfenced transaction"),
    MARIADB_WRITING8_VS_TRANSACTION(
            in("mariadb").atLeast(0.75),
            "Write to MariaDB, writing check, 8 connections: throughput relative to an unfenced transaction"),
    BYTES_PER_CYCLE(
            in("free-cycle").atMost(4_500).steady(), "Uncontended lock, 1 in flight: bytes allocated per cycle"),
    BYTES_PER_CYCLE_REDISSON(
            in("free-cycle").steady(), "Uncontended lock, 1 in flight: bytes allocated per cycle by Redisson"),
    BYTES_PER_CYCLE_64(
            in("free-cycle").atMost(2_800).steady(), "Uncontended lock, 64 in flight: bytes allocated per cycle"),
    ETCD1_VS_BARE(
            in("etcd").atLeast(0.85), "Uncontended lock in etcd, 1 in flight: throughput relative to bare requests"),
    ETCD64_VS_BARE(
            in("etcd").atLeast(0.85), "Uncontended lock in etcd, 64 in flight: throughput relative to bare requests"),
    ETCD_HANDOFF_P50_VS_LOCK_API(
            in("hand-off-etcd").atMost(0.6), "Hand-off in etcd: p50 latency relative to etcd's Lock API"),
    ZOOKEEPER1_VS_BARE(
            in("zookeeper").atLeast(0.8),
            "Uncontended lock in ZooKeeper, 1 in flight: throughput relative to bare requests"),
    ZOOKEEPER64_VS_BARE(
            in("zookeeper").atLeast(0.8),
            "Uncontended lock in ZooKeeper, 64 in flight: throughput relative to bare requests"),
    ZOOKEEPER1_VS_CURATOR(
            in("zookeeper").atLeast(1.5), "Uncontended lock in ZooKeeper, 1 in flight: throughput relative to Curator"),
    ZOOKEEPER64_VS_CURATOR(
            in("zookeeper").atLeast(2), "Uncontended lock in ZooKeeper, 64 in flight: throughput relative to Curator"),
    ZOOKEEPER_HANDOFF_P50_VS_CURATOR(
            in("hand-off-zookeeper").atMost(0.6), "Hand-off in ZooKeeper: p50 latency relative to Curator");

    private final String title;
    private final String scenario;
    private final Goal goal;
    private final double bound;
    private final boolean isSteady;

    private enum Goal {
        AT_LEAST,
        AT_MOST,
        STATED
    }

    private record Definition(String scenario, Goal goal, double bound, boolean isSteady) {
        Definition atLeast(double minimum) {
            return new Definition(scenario, Goal.AT_LEAST, minimum, isSteady);
        }

        Definition atMost(double maximum) {
            return new Definition(scenario, Goal.AT_MOST, maximum, isSteady);
        }

        Definition steady() {
            return new Definition(scenario, goal, bound, true);
        }
    }

    Metric(Definition definition, String title) {
        this.title = title;
        this.scenario = definition.scenario();
        this.goal = definition.goal();
        this.bound = definition.bound();
        this.isSteady = definition.isSteady();
    }

    /** Defines a metric without a goal, which the scenario with this name measures. */
    private static Definition in(String scenario) {
        return new Definition(scenario, Goal.STATED, 0, false);
    }

    /** Returns the metrics of the scenario with this name. */
    static Set<Metric> of(String scenario) {
        return Stream.of(values())
                .filter(metric -> metric.scenario.equals(scenario))
                .collect(Collectors.toSet());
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
        return isSteady;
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
