package io.reactivelock.speed.consensus;

import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.ReactiveLock;
import io.reactivelock.speed.subject.Subject;
import io.reactivelock.speed.subject.ThreadOwnedLocks;
import io.reactivelock.speed.subject.ThreadOwnedLocks.ThreadOwnedLock;
import io.reactivelock.zookeeper.ZooKeeperLockBackend;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryOneTime;

/** The lock implementations measured on ZooKeeper. */
public enum ZooKeeperSubject implements ConsensusSubject {
    /** The baseline: creates an ephemeral node, then deletes it. No waiting or token. */
    BARE("bare requests") {
        @Override
        public MeasuredLock open(String server) {
            return new BareZooKeeper(server);
        }
    },
    /** Curator's blocking, thread-owned {@code InterProcessMutex}, run on dedicated threads. */
    CURATOR("Curator") {
        @Override
        public MeasuredLock open(String server) {
            CuratorFramework client = CuratorFrameworkFactory.newClient(server, new RetryOneTime(1_000));
            client.start();
            return new ThreadOwnedLocks(name -> lock(new InterProcessMutex(client, "/curator/" + name)), client::close);
        }
    },
    /** Reactive Lock with default options. */
    REACTIVE_LOCK("Reactive Lock") {
        @Override
        public MeasuredLock open(String server) {
            return new ReactiveLock(ZooKeeperLockBackend.create(server), Subject.LEASE_TIME, () -> {});
        }
    };

    private final String title;

    ZooKeeperSubject(String title) {
        this.title = title;
    }

    private static ThreadOwnedLock lock(InterProcessMutex mutex) {
        return new ThreadOwnedLock() {
            @Override
            public boolean tryLock() throws Exception {
                return mutex.acquire(Subject.WAIT_TIME.toMillis(), TimeUnit.MILLISECONDS);
            }

            @Override
            public void unlock() throws Exception {
                mutex.release();
            }
        };
    }

    @Override
    public String title() {
        return title;
    }
}
