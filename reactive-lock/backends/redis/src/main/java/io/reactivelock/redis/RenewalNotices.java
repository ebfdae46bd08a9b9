package io.reactivelock.redis;

import io.reactivelock.Holder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import reactor.core.scheduler.Scheduler;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Tells quiet {@link ClusterWaiters} that the leases they await were renewed. A Cluster copies each message to all
 * nodes, so one message carries the notices of many leases. A lost notice costs its waiter an attempt.
 */
final class RenewalNotices {
    /** Starts a message. Its notices follow as {@code renew.lua} reports them, separated by commas. */
    static final String MARK = "+";

    private static final Logger LOG = Loggers.getLogger(RenewalNotices.class);
    private static final Duration COLLECTING_TIME = Duration.ofMillis(100);

    private final Map<String, Message> byChannel = new ConcurrentHashMap<>();
    private final LazyConnection<?> connection;
    private final Alarm alarm;

    /** The lease that a waiter awaits was renewed at the server time, for the lease time. */
    record Notice(Holder waiter, Duration serverTime, Duration leaseTime) {}

    /**
     * The notices for one client.
     *
     * @param key a key on a node that has just answered
     */
    private record Message(String key, StringJoiner text) {}

    RenewalNotices(LazyConnection<?> connection, Scheduler timer) {
        this.connection = connection;
        this.alarm = new Alarm(timer, this::publish);
    }

    /** Collects the notices in a reply of {@code renew.lua}, which has renewed the key. */
    void collect(String key, String reply) {
        reply.lines().skip(1).forEach(line -> {
            int space = line.indexOf(' ');
            byChannel.compute(line.substring(0, space), (channel, known) -> {
                Message message = known == null ? new Message(key, new StringJoiner(",", MARK, "")) : known;
                message.text().add(line.substring(space + 1));
                return message;
            });
            alarm.set(COLLECTING_TIME);
        });
    }

    private void publish() {
        for (String channel : List.copyOf(byChannel.keySet())) {
            Message message = byChannel.remove(channel);
            if (message != null) {
                NodePublisher.publish(
                                connection,
                                message.key(),
                                channel,
                                message.text().toString())
                        .subscribe(null, e -> LOG.debug("A renewal notice was lost; its waiters will ask again", e));
            }
        }
    }

    static List<Notice> parse(String message) {
        return Stream.of(message.substring(MARK.length()).split(",", -1))
                .map(notice -> notice.split(" ", -1))
                .map(words -> new Notice(
                        Holder.parse(words[0]),
                        ScriptFormat.ofMicros(Long.parseLong(words[1])),
                        Duration.ofMillis(Long.parseLong(words[2]))))
                .toList();
    }
}
