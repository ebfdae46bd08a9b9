package io.reactivelock.speed.consensus;

import io.reactivelock.etcd.EtcdLockBackend;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.ReactiveLock;
import io.reactivelock.speed.subject.Subject;

/** The lock implementations measured on etcd. */
public enum EtcdSubject implements ConsensusSubject {
    /** The baseline: writes a key if it is absent, then deletes it, all under one lease. No waiting or renewal. */
    BARE("bare requests") {
        @Override
        public MeasuredLock open(String server) {
            return new BareEtcd(server);
        }
    },
    /** The {@code Lock} and {@code Unlock} requests of etcd, as jetcd's Lock client sends them. */
    LOCK_API("etcd Lock API") {
        @Override
        public MeasuredLock open(String server) {
            return new EtcdLockApi(server);
        }
    },
    /** Reactive Lock with default options. */
    REACTIVE_LOCK("Reactive Lock") {
        @Override
        public MeasuredLock open(String server) {
            return new ReactiveLock(EtcdLockBackend.create(server), Subject.LEASE_TIME, () -> {});
        }
    };

    private final String title;

    EtcdSubject(String title) {
        this.title = title;
    }

    @Override
    public String title() {
        return title;
    }
}
