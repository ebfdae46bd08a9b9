package io.reactivelock.chaos.fault;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.AlarmRequest;
import io.etcd.jetcd.api.AlarmRequest.AlarmAction;
import io.etcd.jetcd.api.AlarmType;
import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.reactivelock.testservers.EtcdServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.retry.Retry;

/** The log of etcd, in which each change has a revision. */
final class EtcdLog implements LockLog, AutoCloseable {
    private static final String MARK = "mark";
    private static final String LOCKS = "lock/";
    /** The separator between the lock name and the holder in a key. */
    private static final char HOLDER = 0;

    private static final ByteString FIRST = ByteString.copyFrom(new byte[1]);
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    /** A member may be restarting, or an election may be running. */
    private static final Retry RETRY = Retry.fixedDelay(240, Duration.ofMillis(500));

    private final List<ManagedChannel> members;
    private final AtomicInteger asked = new AtomicInteger();

    EtcdLog(List<EtcdServer> members) {
        this.members = members.stream()
                .map(member -> ManagedChannelBuilder.forAddress(member.host(), member.port())
                        .usePlaintext()
                        .build())
                .toList();
    }

    /** Sends each request to the next member in turn. */
    private <T> Mono<T> ask(Function<Channel, T> question) {
        return Mono.fromCallable(
                        () -> question.apply(members.get(Math.floorMod(asked.getAndIncrement(), members.size()))))
                .subscribeOn(Schedulers.boundedElastic());
    }

    @Override
    public Mono<Long> mark() {
        return ask(member -> KVGrpc.newBlockingStub(member)
                .withDeadlineAfter(REPLY_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                .put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(MARK))
                        .setValue(ByteString.copyFromUtf8(Long.toString(System.nanoTime())))
                        .build())
                .getHeader()
                .getRevision());
    }

    /** Raises or clears the alarm under which the members refuse all writes that need space. */
    Mono<Void> alarm(AlarmAction action) {
        return ask(member -> MaintenanceGrpc.newBlockingStub(member)
                        .withDeadlineAfter(REPLY_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                        .alarm(AlarmRequest.newBuilder()
                                .setAction(action)
                                .setAlarm(AlarmType.NOSPACE)
                                .build()))
                .retryWhen(RETRY)
                .then();
    }

    @Override
    public Mono<List<Change>> after(long position) {
        return mark().flatMap(end -> ask(member -> read(member, position, end))).retryWhen(RETRY);
    }

    private static List<Change> read(Channel member, long position, long end) {
        WatchRequest all = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(FIRST)
                        .setRangeEnd(FIRST)
                        .setStartRevision(position + 1))
                .build();
        Context.CancellableContext reading = Context.current().withCancellation();
        Context before = reading.attach();
        try {
            Iterator<WatchResponse> answers = ClientCalls.blockingServerStreamingCall(
                    member,
                    WatchGrpc.getWatchMethod(),
                    CallOptions.DEFAULT.withDeadlineAfter(READ_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS),
                    all);
            List<Change> changes = new ArrayList<>();
            while (true) {
                for (Event event : answers.next().getEventsList()) {
                    add(event, changes);
                    if (event.getKv().getModRevision() == end) {
                        return changes;
                    }
                }
            }
        } finally {
            reading.detach(before);
            reading.cancel(null);
        }
    }

    private static void add(Event event, List<Change> changes) {
        KeyValue changed = event.getKv();
        String key = changed.getKey().toStringUtf8();
        int holder = key.indexOf(HOLDER) + 1;
        if (key.equals(MARK)) {
            changes.add(new Marked(Long.parseLong(changed.getValue().toStringUtf8())));
        } else if (holder > LOCKS.length() + 1) { // other keys belong to a lease, or to the last token of a lock
            String lock = key.substring(LOCKS.length(), holder - 1);
            String place = key.substring(holder);
            if (event.getType() == Event.EventType.DELETE) {
                changes.add(new Left(lock, place));
            } else if (changed.getVersion() == 1) {
                changes.add(new Entered(lock, place, changed.getCreateRevision()));
            }
        }
    }

    @Override
    public void close() {
        members.forEach(ManagedChannel::shutdownNow);
    }
}
