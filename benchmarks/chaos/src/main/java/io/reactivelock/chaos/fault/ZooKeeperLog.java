package io.reactivelock.chaos.fault;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.testservers.ZooKeeperMember;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.jute.Record;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.ByteBufferInputStream;
import org.apache.zookeeper.server.persistence.FileTxnLog;
import org.apache.zookeeper.server.persistence.TxnLog.TxnIterator;
import org.apache.zookeeper.txn.CloseSessionTxn;
import org.apache.zookeeper.txn.CreateTxn;
import org.apache.zookeeper.txn.DeleteTxn;
import org.apache.zookeeper.txn.MultiTxn;
import org.apache.zookeeper.txn.SetDataTxn;
import org.apache.zookeeper.txn.Txn;
import org.apache.zookeeper.txn.TxnHeader;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.retry.Retry;

/** The files in which the members of ZooKeeper write each transaction, under its number (zxid). */
final class ZooKeeperLog implements LockLog, AutoCloseable {
    private static final String MARK = "/mark";
    private static final Pattern PLACE = Pattern.compile("/reactive-lock/([^/]+)/([0-9a-f]{32}-.*)");
    private static final int SESSION_MILLIS = 10_000;
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(5);
    /** A member may be restarting, or an election may be running. */
    private static final Retry RETRY = Retry.fixedDelay(240, Duration.ofMillis(500));

    private final List<ZooKeeperMember> members;
    private final String addresses;

    /** Guarded by this. */
    private @Nullable ZooKeeper handle;

    ZooKeeperLog(List<ZooKeeperMember> members) {
        this.members = members;
        addresses = members.stream().map(member -> "127.0.0.1:" + member.port()).collect(Collectors.joining(","));
    }

    private synchronized ZooKeeper handle() throws IOException {
        if (handle == null || !handle.getState().isAlive()) {
            handle = new ZooKeeper(addresses, SESSION_MILLIS, event -> {});
        }
        return handle;
    }

    @Override
    public Mono<Long> mark() {
        return Mono.fromCallable(this::handle)
                .subscribeOn(Schedulers.boundedElastic())
                .flatMap(open -> write(open)
                        .onErrorResume(
                                KeeperException.NoNodeException.class,
                                first -> create(open).then(write(open))))
                .timeout(REPLY_TIMEOUT);
    }

    private static Mono<Long> write(ZooKeeper handle) {
        return Mono.create(sink -> handle.setData(
                MARK,
                Long.toString(System.nanoTime()).getBytes(UTF_8),
                -1,
                (code, path, context, stat) -> {
                    if (code == 0) {
                        sink.success(stat.getMzxid());
                    } else {
                        sink.error(KeeperException.create(KeeperException.Code.get(code), path));
                    }
                },
                null));
    }

    private static Mono<Void> create(ZooKeeper handle) {
        return Mono.create(sink -> handle.create(
                MARK,
                new byte[0],
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.PERSISTENT,
                (code, path, context, name) -> sink.success(),
                null));
    }

    @Override
    public Mono<List<Change>> after(long position) {
        return mark().flatMap(
                        end -> Mono.fromCallable(() -> read(position, end)).subscribeOn(Schedulers.boundedElastic()))
                .retryWhen(RETRY);
    }

    /** Reads the changes that a majority of the members has logged. The newest changes may still be missing. */
    private List<Change> read(long position, long end) throws IOException {
        Map<Long, List<List<Change>>> copies = new TreeMap<>();
        for (ZooKeeperMember member : members) {
            try (FileTxnLog log = new FileTxnLog(member.data().toFile());
                    TxnIterator transactions = log.read(position + 1)) {
                TxnHeader header = transactions.getHeader();
                while (header != null && header.getZxid() <= end) {
                    List<Change> changes = new ArrayList<>();
                    add(header.getZxid(), transactions.getTxn(), changes);
                    copies.computeIfAbsent(header.getZxid(), first -> new ArrayList<>())
                            .add(changes);
                    header = transactions.next() ? transactions.getHeader() : null;
                }
            }
        }
        return copies.values().stream()
                .filter(ofMembers -> ofMembers.size() > members.size() / 2)
                .flatMap(ofMembers -> ofMembers.get(0).stream())
                .toList();
    }

    private static void add(long number, @Nullable Record transaction, List<Change> changes) throws IOException {
        if (transaction instanceof CreateTxn created) {
            Matcher place = PLACE.matcher(created.getPath());
            if (place.matches()) {
                changes.add(new Entered(lock(place), place.group(2), number));
            }
        } else if (transaction instanceof DeleteTxn deleted) {
            addLeft(deleted.getPath(), changes);
        } else if (transaction instanceof CloseSessionTxn closed) {
            closed.getPaths2Delete().forEach(path -> addLeft(path, changes));
        } else if (transaction instanceof SetDataTxn set && set.getPath().equals(MARK)) {
            changes.add(new Marked(Long.parseLong(new String(set.getData(), UTF_8))));
        } else if (transaction instanceof MultiTxn several) {
            addSeveral(number, several, changes);
        }
    }

    /** A node that one transaction deletes and creates again has moved to another session, and keeps its place. */
    private static void addSeveral(long number, MultiTxn several, List<Change> changes) throws IOException {
        List<String> deleted = new ArrayList<>();
        for (Txn one : several.getTxns()) {
            if (one.getType() == OpCode.error) {
                return; // the log has the operations before the rejected one, but none took effect
            }
        }
        for (Txn one : several.getTxns()) {
            if (one.getType() == OpCode.create) {
                CreateTxn created = parse(one, new CreateTxn());
                deleted.remove(created.getPath());
                add(number, created, changes);
            } else if (one.getType() == OpCode.delete) {
                deleted.add(parse(one, new DeleteTxn()).getPath());
            }
        }
        deleted.forEach(path -> addLeft(path, changes));
    }

    private static <T extends Record> T parse(Txn one, T record) throws IOException {
        ByteBufferInputStream.byteBuffer2Record(ByteBuffer.wrap(one.getData()), record);
        return record;
    }

    private static void addLeft(String path, List<Change> changes) {
        Matcher place = PLACE.matcher(path);
        if (place.matches()) {
            changes.add(new Left(lock(place), place.group(2)));
        }
    }

    private static String lock(Matcher place) {
        return URLDecoder.decode(place.group(1), UTF_8);
    }

    @Override
    public synchronized void close() {
        if (handle != null) {
            ZooKeeperSessions.close(handle);
        }
    }
}
