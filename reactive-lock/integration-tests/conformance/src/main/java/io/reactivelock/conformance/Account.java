package io.reactivelock.conformance;

import static java.util.Objects.requireNonNull;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** A row and the lock of the same name, with the steps that change it and the other holders that compete for it. */
final class Account {
    /** The amount that a successor deposits. The subject deposits 1. */
    static final long SUCCESSORS_DEPOSIT = 100;

    /** Each account starts above all earlier ones, above the floor of a cleanup, and above the store's clock. */
    private static final AtomicLong FIRST_TOKEN = new AtomicLong(1L << 54);

    private final Fixture fixture;
    private final Bank bank;
    private final String name;
    private final FencingToken predecessor;
    private final FencingToken successor;

    /** The balance that {@link #read} has seen last. */
    private final AtomicLong seen = new AtomicLong();

    Account(Fixture fixture, String prefix) {
        this(fixture, prefix, LockRequest::of);
    }

    private Account(Fixture fixture, String prefix, Function<String, LockRequest> request) {
        this.fixture = fixture;
        this.bank = fixture.bank;
        this.name = prefix + UUID.randomUUID();
        this.predecessor = grantAbove(request.apply(name), FIRST_TOKEN.addAndGet(1_000_000));
        this.successor = new FencingToken(predecessor.value() + 10_000, new Holder(1, 1));
        bank.execute("INSERT INTO account VALUES ('" + name + "', 0)");
    }

    private FencingToken grantAbove(LockRequest request, long token) {
        LockRequest first =
                request.leaseTime(Patience.LIMIT).waitTime(Patience.LIMIT).tokenAbove(token);
        Lease lease = requireNonNull(fixture.locks.acquire(first).block(Patience.LIMIT));
        lease.release().block(Patience.LIMIT);
        return lease.token();
    }

    String name() {
        return name;
    }

    /** Gives the account the fence of its previous holder. Without that, the subject is the first to use the name. */
    Account known() {
        bank.guard.advance(name, predecessor).block(Patience.LIMIT);
        return this;
    }

    /** Returns an account for permits, which cannot share their name with a lock. */
    static Account shared(Fixture fixture) {
        return new Account(
                fixture, "account:", name -> LockRequest.of(name).permits(Write.ALL_PERMITS, Write.ALL_PERMITS));
    }

    Step read() {
        return session -> session.read(name, seen::set);
    }

    /** Stores one more than {@link #read} has seen, and so undoes any change since then. */
    Step store() {
        return session -> session.store(name, seen.get() + 1);
    }

    Step deposit() {
        return session -> session.run(List.of(read(), store()));
    }

    String depositSql(long amount) {
        return "UPDATE account SET balance = balance + " + amount + " WHERE name = '" + name + "'";
    }

    /** Inserts a row into the enforced table. */
    Step book() {
        return Step.execute("INSERT INTO ledger VALUES ('" + name + "')");
    }

    int bookings() {
        return bank.execute("SELECT 1 FROM ledger WHERE account = '" + name + "'")
                .size();
    }

    long balance() {
        return bank.execute("SELECT balance FROM account WHERE name = '" + name + "'")
                .get(0);
    }

    boolean hasFence() {
        return bank.guard.highestToken(name).block(Patience.LIMIT) != null;
    }

    boolean isLocked() {
        return fixture.store.heldBy(name).isPresent();
    }

    /** Returns whether a request with this limit gets a permit at once. */
    boolean admitsOneOf(int limit) {
        LockRequest permit = LockRequest.of(name).waitTime(Patience.LIMIT).permits(limit);
        return fixture.locks.tryWithLock(permit, Mono::just).block(Patience.LIMIT) != null;
    }

    void awaitRelease() {
        Patience.until("the lock is released", () -> !isLocked());
    }

    /** Advances the fence for a successor of whom the subject's lock client knows nothing. */
    void advanceForSuccessor() {
        bank.guard.advance(name, successor).block(Patience.LIMIT);
    }

    /** Lets the successor deposit. It waits while the subject has locked the fence or the row. */
    void takeOver() throws SQLException {
        depositWith(successor);
    }

    /** Lets the successor deposit, and returns false if it would have to wait for the subject's transaction. */
    boolean tryTakeOver() throws SQLException {
        return tryDeposit(successor);
    }

    /** Lets the previous holder deposit, and returns false if it would have to wait for the subject's transaction. */
    boolean tryDepositOfPredecessor() throws SQLException {
        return tryDeposit(predecessor);
    }

    private boolean tryDeposit(FencingToken token) throws SQLException {
        if (!bank.tryAdvance(name, token)) {
            return false;
        }
        depositWith(token);
        return true;
    }

    private void depositWith(FencingToken token) throws SQLException {
        bank.guard.write(name, token, connection -> Database.execute(connection, depositSql(SUCCESSORS_DEPOSIT)));
    }

    RowLock lockRow() throws SQLException {
        return new RowLock(bank, "account", "name = '" + name + "'");
    }

    boolean isRowLocked() {
        return bank.execute("SELECT 1 FROM account WHERE name = '" + name + "' FOR UPDATE SKIP LOCKED")
                .isEmpty();
    }

    RowLock lockFence() throws SQLException {
        return new RowLock(bank, "fencing_guard", "resource = '" + name + "'");
    }

    /** Makes the fence old enough for a cleanup. */
    void ageFence() {
        bank.execute(setFenceTimeSql("'2001-01-01'"));
    }

    String setFenceTimeSql(String time) {
        return "UPDATE fencing_guard SET advanced_at = " + time + " WHERE resource = '" + name + "'";
    }
}
