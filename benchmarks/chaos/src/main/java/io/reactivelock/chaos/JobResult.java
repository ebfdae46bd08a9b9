package io.reactivelock.chaos;

/**
 * The counts of one {@link Job}, from the spans in which the store has kept its notes and leases.
 *
 * @param periods periods with a run
 * @param secondAttempts periods with a second run
 * @param beyondLimit periods with more runs than {@link Job#ATTEMPTS}
 */
record JobResult(long periods, long secondAttempts, long beyondLimit) {
    static final JobResult NONE = new JobResult(0, 0, 0);

    static JobResult ofPeriod(int runs) {
        return new JobResult(1, runs > 1 ? 1 : 0, runs > Job.ATTEMPTS ? 1 : 0);
    }

    JobResult plus(JobResult other) {
        return new JobResult(
                periods + other.periods, secondAttempts + other.secondAttempts, beyondLimit + other.beyondLimit);
    }
}
