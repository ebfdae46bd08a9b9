package io.reactivelock.generated.programs;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Seeds;
import io.reactivelock.generated.Server;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Generated work in an application's own transactions, which a {@link Usurper} can overtake. */
abstract class FencedPoolPrograms extends GeneratedProgramsTest.OnServer {
    /** The shapes for the control. None ends the lease or outlives the work, so only the usurper causes a fault. */
    private static final Set<Shape> ORDERLY =
            EnumSet.of(Shape.WRITE, Shape.EARLY_WRITE, Shape.REMOTE, Shape.SEQUENCE, Shape.SILENT_TAKEOVER);

    private final int programs;

    /** @param programs the default number of programs for each pair */
    FencedPoolPrograms(Server server, int programs) {
        super(server);
        this.programs = programs;
    }

    /** Reads the number of programs for each pair. Only one seed in each round belongs to it. */
    @Override
    Seeds seeds() {
        Seeds asked = Seeds.fromProperties("reactivelock.programs", programs);
        return new Seeds(asked.first(), asked.count() * Pair.ALL.size(), asked.limit());
    }

    @ParameterizedTest
    @MethodSource("pairs")
    void findsAStaleCommitWithoutTheFence(Pair pair) throws SQLException {
        try (Database database = Database.create(pair);
                Director director =
                        new Director(database, this::control, target -> Map.of("control", target.withoutHandle()))) {
            Stream<Set<Fault>> faults = Seeds.fixed(100_000)
                    .of(pair)
                    .mapToObj(director::program)
                    .filter(program -> program.work().shapes().allMatch(ORDERLY::contains))
                    .filter(program -> program.work().shapes().anyMatch(Shape.SILENT_TAKEOVER::equals))
                    .limit(2)
                    .map(program -> director.run(program).faults());

            assertThat(faults).containsExactly(Set.of(Fault.STALE), Set.of(Fault.STALE));
        }
    }
}
