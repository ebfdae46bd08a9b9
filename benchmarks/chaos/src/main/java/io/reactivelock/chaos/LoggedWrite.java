package io.reactivelock.chaos;

/**
 * A write that the database logged in the write's own transaction.
 *
 * @param resource the written resource
 * @param seq the sequence number that the database gave this write
 * @param seqRead the sequence number that the writer had read
 * @param token the value of the writer's token
 * @param holder the holder of the writer's token
 * @param op the writer's number for this write
 * @param at the time of the write, as {@code System.nanoTime()}
 */
record LoggedWrite(String resource, long seq, long seqRead, long token, String holder, long op, long at) {}
