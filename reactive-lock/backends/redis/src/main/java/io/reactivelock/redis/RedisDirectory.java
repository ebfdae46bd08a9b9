package io.reactivelock.redis;

import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.protocol.CommandType;
import io.reactivelock.Holder;
import io.reactivelock.redis.LockCommand.Template;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockListing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The directory of the locks or the permits of one key prefix, on {@code directory.lua}. It has its own batches on the
 * connection for commands, so renewals never queue behind it. (O2)
 */
final class RedisDirectory implements LockDirectory, LockListing {
    private static final RedisScript LOCKS = script("", "directory-lock.lua");
    private static final RedisScript PERMITS = script("", "directory-permits.lua");
    private static final Template<String> INSPECT = Template.of("inspect", RedisDirectory::description);
    private static final Template<String> LIST = Template.of("list", RedisDirectory::description);
    private static final Pattern REPLICATION_ID = Pattern.compile("master_replid:\\w+");

    /** The most names that a step reads at once. Other commands on the connection wait for no more than these. */
    private static final int READS_IN_FLIGHT = 200;

    private final RedisConnections connections;
    private final CommandBatcher batcher;
    private final KeyScan scan;
    private final KeyScan scanWithCopies;

    private RedisDirectory(RedisConnections connections, ScriptKeys keys, RedisScript script) {
        this.connections = connections;
        this.batcher = connections.newBatcher(keys, script);
        this.scan = new KeyScan(keys.patterns(false));
        this.scanWithCopies = new KeyScan(keys.patterns(true));
    }

    static RedisDirectory ofLocks(RedisConnections connections, ScriptKeys keys, @Nullable String legacyPrefix) {
        RedisScript script = legacyPrefix == null
                ? LOCKS
                : script(LockScripts.declareLegacyPrefix(legacyPrefix), "directory-lock.lua", "directory-legacy.lua");
        return new RedisDirectory(connections, keys, script);
    }

    static RedisDirectory ofPermits(RedisConnections connections, ScriptKeys keys) {
        return new RedisDirectory(connections, keys, PERMITS);
    }

    private static RedisScript script(String constants, String... formats) {
        return RedisScript.of(constants
                + Stream.of(formats)
                        .map(file -> "function(...)\n" + RedisScript.source(file) + "\nend")
                        .collect(Collectors.joining(", ", "local FORMATS = {", "}\n"))
                + RedisScript.source("directory.lua"));
    }

    @Override
    public Mono<ListedLock> inspect(String name) {
        Mono<ListedLock> read = read(INSPECT, name);
        return onMaster(name, (connection, info) -> Mono.empty()).then(read);
    }

    @Override
    public Optional<LockListing> listing() {
        return Optional.of(this);
    }

    /** Scans outside a script, because a script behind a proxy would see a single shard. */
    @Override
    public Mono<ListedPage> list(String prefix, @Nullable String cursor) {
        Objects.requireNonNull(prefix, "prefix");
        KeyScan.Position from = scan.position(cursor);
        return onMaster(RedisErrors.NO_LOCK, (connection, info) -> step(connection, serverId(info), prefix, from))
                .flatMap(step -> Flux.fromIterable(step.names())
                        .flatMap(name -> read(LIST, name), READS_IN_FLIGHT)
                        .collectList()
                        .map(locks -> new ListedPage(locks, step.next())))
                .onErrorStop(); // G11
    }

    /** Also scans the copies, if there are any, because an evicted lock has nothing else. */
    private Mono<KeyScan.Step> step(
            StatefulConnection<String, String> connection, String serverId, String prefix, KeyScan.Position from) {
        EvictionPolicy eviction = connections.eviction;
        return eviction.check(connections.commands, connection)
                .then(Mono.defer(() -> eviction.needsCopies()
                        ? scanWithCopies
                                .step(connection, serverId, prefix, from)
                                .flatMap(step -> withoutCopiedKeys(connection, step))
                        : scan.step(connection, serverId, prefix, from)));
    }

    /** Leaves a key that has a copy to the round of the copies, so that a pass does not count its lock twice. */
    private static Mono<KeyScan.Step> withoutCopiedKeys(
            StatefulConnection<String, String> connection, KeyScan.Step step) {
        return Flux.fromIterable(step.keys())
                .flatMap(
                        key -> RedisScript.send(
                                        connection,
                                        CommandType.GET,
                                        () -> RedisScript.args().addKey(key + ScriptKeys.COPY))
                                .hasElement()
                                .flatMap(isCopied -> isCopied ? Mono.<String>empty() : Mono.just(key)),
                        READS_IN_FLIGHT)
                .collectList()
                .map(keys -> new KeyScan.Step(step.pattern(), keys, step.next()));
    }

    @Override
    public Mono<Boolean> revoke(String name, ListedHold hold) {
        return change("revoke", name, hold);
    }

    @Override
    public Mono<Void> release(String name, ListedHold hold) {
        return change("release", name, hold).then();
    }

    private Mono<Boolean> change(String action, String name, ListedHold hold) {
        String argument = action + ' ' + hold.holder() + ' ' + hold.standIn() + ' ' + hold.token();
        return LockCommand.ofOperator(batcher, Template.of(argument, ScriptFormat::isDone), name);
    }

    private Mono<ListedLock> read(Template<String> template, String name) {
        return LockCommand.ofOperator(batcher, template, name).map(line -> parse(name, line));
    }

    /** Runs a call with the connection and the server's {@code INFO replication}, unless that server is a replica. */
    private <T> Mono<T> onMaster(String name, BiFunction<StatefulConnection<String, String>, String, Mono<T>> call) {
        LazyConnection<?> commands = connections.commands;
        return commands.get()
                .flatMap(opened ->
                        commands.watch(opened, requireMaster(opened).flatMap(info -> call.apply(opened, info))))
                .onErrorMap(e -> RedisErrors.map(name, commands.server(), e));
    }

    /** A replica would answer reads with old data. In a Cluster, the keys lead to their masters. */
    private Mono<String> requireMaster(StatefulConnection<String, String> connection) {
        Throwable refusal = connections.commandsMaster.refusal(connection);
        if (refusal != null) {
            return Mono.error(refusal);
        }
        if (connections.topology == RedisTopology.CLUSTER) {
            return Mono.just("");
        }
        return MasterCheck.replication(connection)
                .filter(info -> !MasterCheck.isReplica(info))
                .switchIfEmpty(Mono.error(() -> new RedisCommandExecutionException("READONLY it is a replica")));
    }

    /** Returns a text that changes with a failover or a restart. Behind a proxy, each shard would give another. */
    private String serverId(String replication) {
        Matcher id = REPLICATION_ID.matcher(replication);
        return batcher.keys.topology() == RedisTopology.ONE_MASTER && id.find() ? id.group() : "";
    }

    private static @Nullable String description(String reply, int from, int to) {
        return to - from == 1 ? null : reply.substring(from, to);
    }

    private static ListedLock parse(String name, String line) {
        String[] words = line.split(" ", -1);
        List<ListedHold> holds = new ArrayList<>();
        List<ListedWaiter> waiters = new ArrayList<>();
        for (int i = 2; i < words.length; i++) {
            String[] parts = words[i].substring(1).split(",", -1);
            Holder holder = Holder.parse(parts[0]);
            if (words[i].charAt(0) == 'w') {
                waiters.add(new ListedWaiter(holder, micros(parts[1])));
            } else {
                Duration remaining = Duration.ofMillis(Long.parseLong(parts[3]));
                holds.add(new ListedHold(
                        holder, Integer.parseInt(parts[1]), Long.parseLong(parts[2]), remaining, micros(parts[4])));
            }
        }
        return new ListedLock(name, Integer.parseInt(words[0]), holds, Long.parseLong(words[1]), waiters);
    }

    private static @Nullable Duration micros(String digits) {
        return digits.isEmpty() ? null : ScriptFormat.ofMicros(Long.parseLong(digits));
    }
}
