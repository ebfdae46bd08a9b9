package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.spi.ListedHold;
import java.time.Duration;
import java.util.regex.Pattern;

/**
 * A holder's node in the container of a lock.
 *
 * <p>ZooKeeper numbers the nodes of a container in the order of their creation, until its counter ends. From then on it
 * repeats the largest {@code int}, and gives negative numbers to concurrent requests. A client replaces such a node by
 * one with a spare number, just below the largest. Its name is then not repeated, so a late request cannot hit a later
 * node of the same holder. Also, a client that orders by number alone waits behind it.
 *
 * @param name the holder and the number
 * @param holder the owner of the node
 * @param number the sequence number, or a spare number
 */
record LockNode(String name, Holder holder, int number) {
    private static final int HOLDER_LENGTH = 32;
    private static final Pattern NAME = Pattern.compile("[0-9a-f]{32}-([0-9]{10}|-[0-9]{9,10})");
    private static final int SPARE_NUMBERS = 1 << 24;
    private static final int FIRST_SPARE = Integer.MAX_VALUE - SPARE_NUMBERS;

    /** Returns the start of the node's name. ZooKeeper appends the number. */
    static String prefix(Holder holder) {
        return holder + "-";
    }

    static boolean isName(String name) {
        return NAME.matcher(name).matches();
    }

    static LockNode of(String name) {
        return new LockNode(
                name,
                Holder.parse(name.substring(0, HOLDER_LENGTH)),
                Integer.parseInt(name.substring(HOLDER_LENGTH + 1)));
    }

    String path(String lockName) {
        return LockQueue.container(lockName) + "/" + name;
    }

    /** Returns the node that replaces this exhausted node, which the given transaction created. */
    LockNode spare(long transaction) {
        return of(prefix(holder) + (FIRST_SPARE + Math.floorMod(transaction, SPARE_NUMBERS)));
    }

    /** Returns the node that takes this node's place in a revocation. A stand-in is its own stand-in. */
    LockNode standIn() {
        Holder standIn = standIn(holder);
        return new LockNode(standIn + name.substring(HOLDER_LENGTH), standIn, number);
    }

    static Holder standIn(Holder holder) {
        return new ListedHold(holder, 1, 0, Duration.ZERO, null).standIn();
    }

    /** Returns whether the container's counter had ended when the node was created. */
    boolean isExhausted() {
        return number < 0 || number == Integer.MAX_VALUE;
    }

    /** Returns whether the number gives the same order as the czxid. */
    boolean isInSequence() {
        return number >= 0 && number < FIRST_SPARE;
    }
}
