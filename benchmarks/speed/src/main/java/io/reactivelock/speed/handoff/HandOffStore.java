package io.reactivelock.speed.handoff;

import io.reactivelock.speed.consensus.EtcdSubject;
import io.reactivelock.speed.consensus.ZooKeeperSubject;
import io.reactivelock.speed.database.DatabaseLock;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.SpeedPlan;
import io.reactivelock.speed.mysql.MySqlLock;
import io.reactivelock.speed.subject.Subject;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** The stores that have a queue, and therefore hand a lock to the next waiter. */
public enum HandOffStore {
    /** The Redis that all scenarios share. */
    REDIS("Redis", 1),
    /** PostgreSQL over R2DBC and over JDBC. */
    POSTGRESQL("PostgreSQL", 50),
    /** MySQL over R2DBC and over JDBC. */
    MYSQL("MySQL", 50),
    /** MariaDB over R2DBC and over JDBC. */
    MARIADB("MariaDB", 50),
    /** One member of etcd. */
    ETCD("etcd", 25),
    /** One member of ZooKeeper. */
    ZOOKEEPER("ZooKeeper", 4);

    static final String OURS = Subject.REACTIVE_LOCK.title();

    private static final String ON_JDBC = OURS + ", JDBC";

    private final String title;

    /** Divides the plan's hand-offs. It is high where a hold or a rival's hand-off takes up to 100 ms. */
    private final int divisor;

    /** A key, which is the latency of one contender relative to that of another. */
    record Comparison(Metric key, String ours, String rival, Percentile percentile) {
        Comparison(Metric key, String ours, String rival) {
            this(key, ours, rival, Percentile.P50);
        }
    }

    HandOffStore(String title, int divisor) {
        this.title = title;
        this.divisor = divisor;
    }

    String title() {
        return title;
    }

    /** Returns how many hand-offs of each contender are timed in a start. */
    int handOffs(SpeedPlan plan) {
        return plan.handOffs() / divisor;
    }

    /** Returns how much the holds vary. A fixed hold would always end at the same moment of a polling rival's pause. */
    Duration spread(SpeedPlan plan) {
        return contenders(plan).stream().anyMatch(Contender::polls) ? MySqlLock.PAUSE : Duration.ZERO;
    }

    List<Contender> contenders(SpeedPlan plan) {
        return switch (this) {
            case REDIS ->
                plan
                        .subjects(
                                List.of(Subject.REACTIVE_LOCK, Subject.REDISSON),
                                List.of(Subject.REDISSON_FAIR, Subject.SPRING_INTEGRATION))
                        .stream()
                        .map(lock -> new Contender(lock.title(), lock::open, false))
                        .toList();
            case POSTGRESQL ->
                List.of(
                        new Contender(OURS, DatabaseLock.REACTIVE_LOCK::open, false),
                        new Contender(ON_JDBC, DatabaseLock::reactiveLockOnJdbc, false),
                        new Contender(
                                DatabaseLock.SPRING_INTEGRATION.title(), DatabaseLock.SPRING_INTEGRATION::open, true));
            case MYSQL, MARIADB ->
                Stream.concat(
                                Stream.of(new Contender(ON_JDBC, MySqlLock::reactiveLockOnJdbc, false)),
                                Stream.of(MySqlLock.values())
                                        .map(lock -> new Contender(
                                                lock.title(), lock::open, lock != MySqlLock.REACTIVE_LOCK)))
                        .toList();
            case ETCD ->
                Stream.of(EtcdSubject.REACTIVE_LOCK, EtcdSubject.LOCK_API)
                        .map(lock -> new Contender(lock.title(), lock::open, false))
                        .toList();
            case ZOOKEEPER ->
                Stream.of(ZooKeeperSubject.REACTIVE_LOCK, ZooKeeperSubject.CURATOR)
                        .map(lock -> new Contender(lock.title(), lock::open, false))
                        .toList();
        };
    }

    List<Comparison> comparisons() {
        return switch (this) {
            case REDIS ->
                List.of(
                        new Comparison(Metric.HANDOFF_P50_VS_REDISSON, OURS, Subject.REDISSON.title()),
                        new Comparison(Metric.HANDOFF_P99_VS_REDISSON, OURS, Subject.REDISSON.title(), Percentile.P99));
            case POSTGRESQL ->
                List.of(
                        new Comparison(Metric.DATABASE_HANDOFF_VS_POLL, OURS, DatabaseLock.SPRING_INTEGRATION.title()),
                        new Comparison(
                                Metric.DATABASE_HANDOFF_ON_JDBC_VS_POLL,
                                ON_JDBC,
                                DatabaseLock.SPRING_INTEGRATION.title()));
            case MYSQL, MARIADB ->
                List.of(
                        onMySql("VS_SHEDLOCK", OURS, MySqlLock.SHEDLOCK),
                        onMySql("VS_SPRING", OURS, MySqlLock.SPRING_INTEGRATION),
                        onMySql("VS_EAGER_SHEDLOCK", OURS, MySqlLock.EAGER_SHEDLOCK),
                        onMySql("VS_EAGER_SPRING", OURS, MySqlLock.EAGER_SPRING_INTEGRATION),
                        onMySql("ON_JDBC_VS_SPRING", ON_JDBC, MySqlLock.SPRING_INTEGRATION));
            case ETCD ->
                List.of(new Comparison(Metric.ETCD_HANDOFF_P50_VS_LOCK_API, OURS, EtcdSubject.LOCK_API.title()));
            case ZOOKEEPER ->
                List.of(new Comparison(
                        Metric.ZOOKEEPER_HANDOFF_P50_VS_CURATOR, OURS, ZooKeeperSubject.CURATOR.title()));
        };
    }

    private Comparison onMySql(String key, String ours, MySqlLock rival) {
        return new Comparison(Metric.valueOf(name() + "_HANDOFF_" + key), ours, rival.title());
    }
}
