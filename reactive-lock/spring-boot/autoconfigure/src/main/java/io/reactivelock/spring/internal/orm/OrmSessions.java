package io.reactivelock.spring.internal.orm;

import io.reactivelock.spring.Locked;
import io.reactivelock.spring.internal.OptionalClasses;
import jakarta.persistence.EntityManager;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.ibatis.session.SqlSession;
import org.mybatis.spring.SqlSessionHolder;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * The sessions of JPA and MyBatis that Spring keeps open beyond a transaction, as for a whole request. They would serve
 * rows that were read before the lock, under a valid token, so no guard would notice. The thread reads nothing while it
 * waits, so they are cleared before the wait.
 */
public final class OrmSessions {
    private static final Logger LOG = Loggers.getLogger(Locked.class);

    private static final boolean HAS_JPA = OptionalClasses.has("jakarta.persistence.EntityManager")
            && OptionalClasses.has("org.springframework.orm.jpa.EntityManagerHolder");
    private static final boolean HAS_HIBERNATE =
            HAS_JPA && OptionalClasses.has("org.hibernate.engine.spi.SessionImplementor");
    private static final boolean HAS_MYBATIS = OptionalClasses.has("org.apache.ibatis.session.SqlSession")
            && OptionalClasses.has("org.mybatis.spring.SqlSessionHolder");

    private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

    private OrmSessions() {}

    /**
     * Clears the open sessions of this thread before it waits for a lock.
     *
     * @throws IllegalStateException if an entity has changes that are not stored
     */
    public static void forgetEarlierReads(String lock) {
        if (HAS_JPA) {
            Jpa.managers(false).forEach(entities -> Jpa.clear(entities, lock));
        }
        if (HAS_MYBATIS) {
            MyBatis.sessions().forEach(MyBatis::clear);
        }
    }

    /** Sends the statements that a session has collected, while the lock is still held. */
    public static void flushBeforeRelease() {
        if (HAS_MYBATIS) {
            MyBatis.sessions().forEach(MyBatis::flush);
        }
    }

    /** A pool without auto-commit leaves the lock's reads in an open transaction, which a later write would join. */
    public static void returnConnections() {
        if (HAS_HIBERNATE) {
            Jpa.managers(false).forEach(DetachedEntities::disconnect);
        }
    }

    public static void beforeCommit() {
        if (HAS_HIBERNATE && DetachedEntities.exist()) {
            Jpa.managers(true).forEach(DetachedEntities::storeChanges);
        }
    }

    private static <H> Stream<H> holders(Class<H> type) {
        return List.copyOf(TransactionSynchronizationManager.getResourceMap().values()).stream()
                .filter(type::isInstance)
                .map(type::cast);
    }

    /** A class of its own, so that the JVM loads it only with JPA. */
    private static final class Jpa {
        static Stream<EntityManager> managers(boolean isInTransaction) {
            return holders(EntityManagerHolder.class)
                    .map(EntityManagerHolder::getEntityManager)
                    .filter(entities -> isInTransaction(entities) == isInTransaction);
        }

        /** Spring's proxy knows only the transactions that it has joined by itself, so the provider is asked. */
        private static boolean isInTransaction(EntityManager entities) {
            return (entities.getDelegate() instanceof EntityManager own ? own : entities).isJoinedToTransaction();
        }

        static void clear(EntityManager entities, String lock) {
            boolean isWatched = HAS_HIBERNATE && DetachedEntities.watch(entities, lock);
            if (!isWatched && HAS_WARNED.compareAndSet(false, true)) {
                LOG.warn(
                        "Lock '{}' detaches the entities of an open request. Only with Hibernate are their later changes"
                                + " stored, so merge them yourself, or set spring.jpa.open-in-view=false",
                        lock);
            }
            entities.clear();
        }
    }

    /** A class of its own, so that the JVM loads it only with MyBatis. */
    private static final class MyBatis {
        /** The session of an open transaction is suspended with it, or commits with it. */
        static Stream<SqlSession> sessions() {
            return TransactionSynchronizationManager.isActualTransactionActive()
                    ? Stream.empty()
                    : holders(SqlSessionHolder.class).map(SqlSessionHolder::getSqlSession);
        }

        static void flush(SqlSession session) {
            session.flushStatements();
        }

        static void clear(SqlSession session) {
            flush(session);
            session.clearCache();
        }
    }
}
