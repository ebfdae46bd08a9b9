package io.reactivelock.generated.connections;

import io.reactivelock.generated.connections.Call.Trait;
import io.reactivelock.generated.connections.Sequence.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Turns a seed into a sequence. Calls come in any order, but half of the connections get a usual transaction. */
final class Generator<S extends Side> {
    private static final int MOST_CALLS = 10;

    /** One of so many sequences has a takeover in its middle, which can take a second. */
    private static final int TAKEOVERS = 20;

    /** The same, for a sequence with a call that pauses. The takeover then comes during that call. */
    private static final int TAKEOVERS_IN_A_CALL = 4;

    /** One of so many sequences starts before its lock. */
    private static final int EARLY_STARTS = 8;

    /** The topics that each sequence mixes with the basic ones, if a run is to look only at these. */
    private static final List<Topic> FOCUS = Stream.of(
                    System.getProperty("reactivelock.topics", "").split(",", -1))
            .filter(name -> !name.isEmpty())
            .map(Topic::valueOf)
            .toList();

    private final Vocabulary<S> vocabulary;
    private final SplittableRandom random;
    private final int sides;
    private final List<Call<S>> calls;

    private Generator(Vocabulary<S> vocabulary, long seed) {
        this.vocabulary = vocabulary;
        this.random = new SplittableRandom(seed);
        this.sides = random.nextInt(4) == 0 ? 2 : 1;
        this.calls = vocabulary.calls().stream()
                .filter(call -> sides == 1 || !call.has(Trait.ALONE))
                .toList();
    }

    static <S extends Side> Sequence<S> sequence(Vocabulary<S> vocabulary, long seed) {
        return new Generator<>(vocabulary, seed).sequence();
    }

    private Sequence<S> sequence() {
        List<Topic> topics = topics();
        List<Step<S>> steps = new ArrayList<>();
        for (int left = sides + random.nextInt(MOST_CALLS); left > 0; left--) {
            Topic topic = pick(topics);
            steps.add(new Step<>(random.nextInt(sides), call(call -> call.topic() == topic)));
        }
        for (int side = 0; side < sides; side++) {
            if (random.nextBoolean()) {
                steps.add(random.nextInt(2), new Step<>(side, call(call -> call.has(Trait.BEGINS))));
            }
            if (random.nextInt(3) > 0) {
                steps.add(steps.size() - random.nextInt(2), new Step<>(side, call(call -> call.has(Trait.COMMITS))));
            }
        }
        boolean isFirstUse = random.nextInt(4) == 0 && vocabulary.advancesLazily();
        List<Step<S>> early = random.nextInt(EARLY_STARTS) == 0 ? beforeTheLock() : List.of();
        steps.addAll(0, early);
        return new Sequence<>(pick(vocabulary.setups()), isFirstUse, early.size(), takeover(steps), steps);
    }

    /** Returns a start that may leave a transaction open, with or without a write. */
    private List<Step<S>> beforeTheLock() {
        List<Step<S>> steps = new ArrayList<>();
        Predicate<Call<S>> begins = call -> call.has(Trait.BEGINS)
                || (call.topic() == Topic.TRANSACTIONS_AS_TEXT && call.has(Trait.OPENS) && call.accepted() == null);
        steps.add(new Step<>(0, call(random.nextBoolean() ? call -> call.has(Trait.BEGINS) : begins)));
        for (int left = random.nextInt(3); left > 0; left--) {
            steps.add(new Step<>(0, call(call -> call.topic().isBasic())));
        }
        return steps;
    }

    private int takeover(List<Step<S>> steps) {
        List<Integer> pauses = IntStream.range(0, steps.size())
                .filter(index -> steps.get(index).call().has(Trait.PAUSES))
                .boxed()
                .toList();
        if (!pauses.isEmpty() && random.nextInt(TAKEOVERS_IN_A_CALL) == 0) {
            return pick(pauses) + 1;
        }
        return random.nextInt(TAKEOVERS) == 0 ? random.nextInt(steps.size()) : 0;
    }

    /** A topic is as likely to be chosen as it has calls, and each chosen one counts twice. */
    private List<Topic> topics() {
        List<Topic> topics = new ArrayList<>(List.of(Topic.WRITES, Topic.WRITES, Topic.READS, Topic.TRANSACTIONS));
        boolean isFocused = calls.stream().anyMatch(call -> FOCUS.contains(call.topic()));
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            Topic topic = call(call -> isFocused
                            ? FOCUS.contains(call.topic())
                            : !call.topic().isBasic())
                    .topic();
            topics.addAll(List.of(topic, topic));
        }
        return topics;
    }

    private Call<S> call(Predicate<Call<S>> fits) {
        return pick(calls.stream().filter(fits).toList());
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
