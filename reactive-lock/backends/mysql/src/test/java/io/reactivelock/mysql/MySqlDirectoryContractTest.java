package io.reactivelock.mysql;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.DirectoryQueueContract;
import io.reactivelock.testkit.LockListingContract;
import io.reactivelock.testkit.LockNotesContract;
import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The contracts of the directory of locks, and of notes. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("nightly")
@Tag("delayed")
class MySqlDirectoryContractTest implements LockNotesContract, LockListingContract, DirectoryQueueContract {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private static MySqlFixture fixture;
    private static LockBackend backend;

    @BeforeAll
    static void open() {
        fixture = new MySqlFixture(MYSQL.server());
        backend = fixture.own(fixture.backend.claimTime(MySqlFixture.CLAIM));
    }

    @AfterAll
    static void close() {
        fixture.close();
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend another() {
        return fixture.otherBackend();
    }

    @Override
    public int locksForSeveralSteps() {
        return DirectorySql.ROWS_PER_STEP + 1;
    }
}
