package io.reactivelock.hazelcast;

import io.reactivelock.record.RecordStore;
import io.reactivelock.record.RecordStoreContract;
import io.reactivelock.testservers.HazelcastCluster;
import org.junit.jupiter.api.Tag;

@Tag("nightly")
class HazelcastRecordStoreTest implements RecordStoreContract {
    private final RecordStore store =
            HazelcastFixture.store(HazelcastCluster.shared().client());

    @Override
    public RecordStore store() {
        return store;
    }
}
