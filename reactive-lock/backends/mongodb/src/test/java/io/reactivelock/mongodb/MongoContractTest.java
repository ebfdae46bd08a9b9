package io.reactivelock.mongodb;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockBackendException;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testkit.ForeignEntryContract;
import io.reactivelock.testkit.LockBackendContract;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testkit.LockNotesContract;
import io.reactivelock.testkit.ShortLivedProcessContract;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@Tag("full")
@Tag("delayed")
class MongoContractTest
        implements ForeignEntryContract, LockNotesContract, LockListingContract, ShortLivedProcessContract {
    private static MongoFixture fixture;

    @BeforeAll
    static void open() {
        fixture = new MongoFixture();
    }

    @AfterAll
    static void close() {
        fixture.close();
    }

    @Override
    public LockBackend backend() {
        return fixture.backend;
    }

    @Override
    public LockBackend another() {
        return MongoFixture.otherBackend();
    }

    @Override
    public int locksForSeveralSteps() {
        return MongoRecordListing.RECORDS_PER_STEP + 1;
    }

    /** Returns another application's document, one with text in a numeric field, and one with an invalid holder. */
    @Override
    public List<ForeignEntry> foreignEntries(String lockName) {
        Document mine = new Document("_id", lockName).append("name", "order 42");
        Document text = new Document("_id", lockName).append("version", "1");
        Document holder = new Document("_id", lockName)
                .append("version", 1L)
                .append("holder", "me")
                .append("token", 1L)
                .append("lastToken", 1L)
                .append("leaseMillis", 1L);
        return List.of(entry(lockName, mine), entry(lockName, text), entry(lockName, holder));
    }

    @Test
    @DisplayName("G11: under onErrorContinue, a malformed note is an error, not an absent note")
    void reportsAMalformedNoteUnderOnErrorContinue() {
        String name = LockBackendContract.newName();
        LockNotes notes = backend().notes().orElseThrow();
        fixture.put(new Document("_id", new Document("note", name))
                .append("token", "high")
                .append("at", Date.from(Instant.parse("9999-01-01T00:00:00Z")))
                .append("keptMillis", 1L));

        assertThatThrownBy(() -> time().await(notes.read(name).onErrorContinue((e, value) -> {})))
                .isInstanceOf(LockBackendException.class);
    }

    private static ForeignEntry entry(String lockName, Document document) {
        return new ForeignEntry() {
            @Override
            public void put() {
                fixture.put(document);
            }

            @Override
            public Object read() {
                return String.valueOf(fixture.stored(lockName));
            }

            @Override
            public void remove() {
                fixture.delete(lockName);
            }
        };
    }
}
