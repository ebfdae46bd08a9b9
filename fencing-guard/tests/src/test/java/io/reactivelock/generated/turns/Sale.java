package io.reactivelock.generated.turns;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * One locked call of a program, which reads a count and stores the next one.
 *
 * @param step the moment at which its call ends early, unless the ending is {@link Ending#IN_TIME}
 * @param request the number of the request for {@link Step#REQUEST}
 * @param isParallel whether it starts together with the sale before it
 */
record Sale(int number, Form form, Ending ending, Step step, int request, boolean isParallel) {

    enum Form {
        /** R2DBC: the read and the write share the guard's transaction. */
        WRITE,
        READ_AND_WRITE,
        READ_AND_UPDATE,
        /** R2DBC: the application's transaction calls {@code check} on a bare connection. */
        CHECK,
        FENCED_TRANSACTION,
        FENCED_AUTO_COMMIT,
        JDBC_WRITE,
        JDBC_TRANSACTION,
        JDBC_AUTO_COMMIT,
        /** JDBC: a transaction begins before the lock, and commits after its release. */
        AROUND_THE_LOCK,
        /** The same under REPEATABLE READ, with a read before the lock. */
        SNAPSHOT_BEFORE_THE_LOCK;

        boolean isBlocking() {
            return compareTo(JDBC_WRITE) >= 0;
        }

        boolean surroundsTheLock() {
            return compareTo(AROUND_THE_LOCK) >= 0;
        }
    }

    enum Ending {
        IN_TIME,
        /** The caller cancels, as a timeout does. */
        CANCEL,
        /** The caller cancels, and the work goes on, as behind a future. */
        CANCEL_OF_DETACHED_WORK,
        /** The call returns, and the work goes on. */
        EARLY_RETURN
    }

    enum Step {
        BEFORE_READ,
        AFTER_READ,
        AFTER_WRITE,
        /** A request is on its way to the server, and is slow. */
        REQUEST,
        SLOW_WRITE,
        SLOW_COMMIT
    }

    /** Returns the sales of a program. The last one is undisturbed, so that each late write has something to erase. */
    static List<Sale> program(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        boolean isBlocking = random.nextInt(3) == 0;
        List<Form> forms = List.of(Form.values()).stream()
                .filter(form -> form.isBlocking() == isBlocking)
                .toList();
        int sales = random.nextInt(4) == 0 ? 3 : 2;
        return IntStream.range(0, sales)
                .mapToObj(number -> {
                    Form form = forms.get(random.nextInt(forms.size()));
                    boolean isDisturbed = number < sales - 1 && !form.surroundsTheLock();
                    return new Sale(
                            number,
                            form,
                            Ending.values()[isDisturbed ? 1 + random.nextInt(3) : 0],
                            Step.values()[random.nextInt(Step.values().length)],
                            random.nextInt(5),
                            random.nextInt(3) == 0);
                })
                .toList();
    }

    int mark() {
        return 1 << number;
    }
}
