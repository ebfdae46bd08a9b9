package io.reactivelock.generated.statements;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.generated.Database;
import io.reactivelock.generated.Patience;
import io.reactivelock.generated.Server;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the statement of a seed with a stale token, with the current token and without the guard, and compares. */
final class Fuzzer implements AutoCloseable {
    static final FencingToken STALE = new FencingToken(1, new Holder(1, 1));
    private static final FencingToken CURRENT = new FencingToken(2, new Holder(1, 2));

    private final Grammar grammar;
    private final List<String> settings;
    private final List<Writer> writers;

    /** Sessions of a driver that sends each text unchanged. */
    private final List<VertxWriter> verbatim;

    private final Tables tables;
    private final List<String> initial;

    /** A verdict, and the evidence for it. */
    record Trial(long seed, Verdict verdict, String evidence) {
        @Override
        public String toString() {
            return "seed " + seed + ": " + verdict + "\n" + evidence;
        }
    }

    private record Effect(
            List<String> rows, long count, @Nullable RuntimeException error) {}

    /** @param guard replaces the guard's calls in a control */
    Fuzzer(Database database, UnaryOperator<Writer> guard) {
        grammar = database.pair().isPostgres() ? Grammar.ofPostgres() : Grammar.ofMySql();
        settings = settings(database.pair().server());
        writers = settings.stream()
                .map(setting -> database.pair().isVertx()
                        ? new VertxWriter(database.vertxPool(setting))
                        : new R2dbcWriter(database.r2dbcPool(setting)))
                .map(guard)
                .toList();
        verbatim =
                settings.stream().map(database::vertxPool).map(VertxWriter::new).toList();
        tables = new Tables(database);
        writers.get(0).prepare(CURRENT);
        tables.save();
        initial = tables.rows();
    }

    /** Returns the settings of a session that change how its server reads a statement. */
    private static List<String> settings(Server server) {
        if (server == Server.POSTGRESQL) {
            return List.of("SET standard_conforming_strings = on", "SET standard_conforming_strings = off");
        }
        return Stream.concat(
                        Stream.of("STRICT_ALL_TABLES", "NO_BACKSLASH_ESCAPES", "ANSI", "HIGH_NOT_PRECEDENCE"),
                        server == Server.MARIADB ? Stream.of("ORACLE", "MSSQL") : Stream.empty())
                .map(mode -> "SET sql_mode = '" + mode + "'")
                .toList();
    }

    Trial run(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int session = random.nextInt(writers.size());
        Sql sql = grammar.generate(random);
        String subject = "  " + settings.get(session) + "\n  " + sql;
        try {
            return compare(seed, subject, session, sql);
        } catch (Patience.Exhausted e) {
            throw new AssertionError("seed " + seed + " has no reply\n" + subject, e);
        }
    }

    private Trial compare(long seed, String subject, int session, Sql sql) {
        Writer writer = writers.get(session);
        Effect stale = effectOf(() -> writer.update(STALE, sql));
        if (stale.error() == null || wrote(stale)) {
            return new Trial(seed, Verdict.STALE_ACCEPTED, subject + "\n  stale: " + stale);
        }
        Effect guarded = effectOf(() -> writer.update(CURRENT, sql));
        if (guarded.error() instanceof IllegalArgumentException && !wrote(guarded)) {
            return new Trial(seed, Verdict.REJECTED, subject);
        }
        Effect unguarded = effectOf(() -> writer.unguarded(sql));
        if (guarded.error() == null && isRefusalOfDriver(unguarded.error())) {
            unguarded = effectOf(() -> verbatim.get(session).unguarded(sql));
        }
        return new Trial(
                seed, judge(guarded, unguarded), subject + "\n  guarded: " + guarded + "\n  expected: " + unguarded);
    }

    /** r2dbc-postgresql misreads some comments that the server and the guard understand. The server decides then. */
    private static boolean isRefusalOfDriver(@Nullable RuntimeException error) {
        return error instanceof IllegalArgumentException || error instanceof IndexOutOfBoundsException;
    }

    private Verdict judge(Effect guarded, Effect expected) {
        if (guarded.error() != null) {
            return wrote(guarded) ? Verdict.OTHER_EFFECT : expected.error() == null ? Verdict.BROKEN : Verdict.INVALID;
        }
        if (!guarded.equals(expected)) {
            return Verdict.OTHER_EFFECT;
        }
        return wrote(guarded) ? Verdict.WRITTEN : Verdict.NO_ROWS;
    }

    private Effect effectOf(LongSupplier write) {
        long count = 0;
        RuntimeException error = null;
        try {
            count = write.getAsLong();
        } catch (Patience.Exhausted e) {
            throw e;
        } catch (RuntimeException e) {
            error = e;
        }
        Effect effect = new Effect(tables.rows(), count, error);
        if (wrote(effect)) {
            tables.restore();
        }
        return effect;
    }

    private boolean wrote(Effect effect) {
        return !effect.rows().equals(initial);
    }

    @Override
    public void close() {
        writers.forEach(Writer::close);
        verbatim.forEach(Writer::close);
    }
}
