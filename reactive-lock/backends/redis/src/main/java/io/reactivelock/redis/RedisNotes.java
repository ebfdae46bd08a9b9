package io.reactivelock.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.protocol.CommandType;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import reactor.core.publisher.Mono;

/** Stores the notes of locks. A note has its own key, so that a lock without a note costs nothing extra. */
final class RedisNotes implements LockNotes {
    private static final RedisScript WRITE = RedisScript.load("note.lua");
    private static final RedisScript READ = RedisScript.of("return redis.call('GET', KEYS[1])");
    private static final Pattern NOTE = Pattern.compile("(\\d+) (\\d+) (.*)", Pattern.DOTALL);

    private final String keyPrefix;
    private final RedisConnections connections;

    RedisNotes(String keyPrefix, RedisConnections connections) {
        this.keyPrefix = keyPrefix;
        this.connections = connections;
    }

    @Override
    public Mono<Boolean> write(String name, long token, String text, Duration kept) {
        List<byte[]> values = List.of(
                Long.toString(token).getBytes(US_ASCII),
                text.getBytes(UTF_8),
                Long.toString(ScriptFormat.millis(kept)).getBytes(US_ASCII));
        return Mono.defer(() -> {
            AtomicBoolean lostReply = new AtomicBoolean();
            return call(name, connection -> run(WRITE, connection, name, values, () -> lostReply.set(true)))
                    .map("1"::equals)
                    .onErrorMap(LockBackendException.class, e -> lostReply.get() ? RedisErrors.afterLostReply(e) : e);
        });
    }

    @Override
    public Mono<LockNote> read(String name) {
        return call(name, connection -> get(connection, name).flatMap(RedisNotes::parse));
    }

    /** Needs a script only to restore an evicted note. */
    private Mono<String> get(StatefulConnection<String, String> connection, String name) {
        return connections.eviction.needsCopies()
                ? run(READ, connection, name, List.of(), () -> {})
                : RedisScript.send(
                        connection, CommandType.GET, () -> RedisScript.args().addKey(key(name)));
    }

    private Mono<String> run(
            RedisScript script,
            StatefulConnection<String, String> connection,
            String name,
            List<byte[]> values,
            Runnable onLostReply) {
        RedisScript chosen = connections.eviction.protect(script);
        String key = key(name);
        Mono<String> withOneKey = chosen.run(connection, List.of(key), values, onLostReply);
        return chosen.keepsCopies
                ? chosen.run(connection, List.of(key, key + ScriptKeys.COPY), values, onLostReply)
                        .onErrorResume(RedisErrors::isSlotMoving, e -> withOneKey)
                : withOneKey;
    }

    private <T> Mono<T> call(String name, Function<StatefulConnection<String, String>, Mono<T>> command) {
        return connections
                .commands
                .get()
                .delayUntil(connection -> connections.eviction.check(connections.commands, connection))
                .flatMap(connection -> {
                    RedisException refusal = connections.commandsMaster.refusal(connection);
                    return connections.commands.watch(
                            connection, refusal == null ? command.apply(connection) : Mono.<T>error(refusal));
                })
                .onErrorMap(e -> RedisErrors.map(name, connections.commands.server(), e));
    }

    private static Mono<LockNote> parse(String stored) {
        Matcher note = NOTE.matcher(stored);
        return note.matches()
                ? Mono.just(new LockNote(
                        Long.parseLong(note.group(1)),
                        Instant.EPOCH.plus(Long.parseLong(note.group(2)), ChronoUnit.MICROS),
                        note.group(3)))
                : Mono.error(new RedisCommandExecutionException("FOREIGNKEY the key is not of a note"));
    }

    private String key(String name) {
        return ScriptKeys.key(keyPrefix, name, ":note");
    }
}
