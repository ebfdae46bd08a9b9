package io.reactivelock.generated.connections;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.reactivelock.generated.Server;
import io.reactivelock.generated.connections.Call.Trait;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A line of {@code texts.txt}, which explains its format. */
record Text(Topic topic, String name, List<String> parts, Set<Trait> traits, Accepted accepted) {
    private static final Map<String, Set<Server>> SERVERS = Map.of(
            "all", EnumSet.allOf(Server.class),
            "pg", EnumSet.of(Server.POSTGRESQL),
            "mysql", EnumSet.of(Server.MYSQL, Server.MARIADB),
            "mariadb", EnumSet.of(Server.MARIADB));

    /** Sends one text in one of the driver's ways. */
    interface Sender<S> {
        void send(S side, String sql) throws Exception;
    }

    static List<Text> all(Tables tables) {
        List<Text> texts = new ArrayList<>();
        Topic topic = null;
        for (String line : lines()) {
            if (line.startsWith("[")) {
                topic = Topic.valueOf(line.substring(1, line.length() - 1));
                continue;
            }
            String[] halves = line.split(": ", 2);
            List<String> words = List.of(halves[0].split(" ", -1));
            if (SERVERS.get(words.get(0)).contains(tables.pair().server())) {
                texts.add(parse(tables, topic, words.subList(1, words.size()), halves[1].replace("\\n", "\n")));
            }
        }
        return texts;
    }

    private static Text parse(Tables tables, Topic topic, List<String> words, String sql) {
        Set<Trait> traits = EnumSet.noneOf(Trait.class);
        Accepted accepted = null;
        for (String word : words) {
            if (Arrays.stream(Trait.values()).anyMatch(trait -> trait.name().equals(word))) {
                traits.add(Trait.valueOf(word));
            } else {
                accepted = Accepted.valueOf(word);
            }
        }
        return new Text(topic, sql, List.of(tables.named(Routines.expanded(sql)).split(" >> ", -1)), traits, accepted);
    }

    private static List<String> lines() {
        try (InputStream file = Text.class.getResourceAsStream("texts.txt")) {
            return new String(file.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    <S extends Side> Call<S> sentBy(String method, Sender<S> sender) {
        return new Call<>(topic, method + " " + name, traits, accepted, side -> {
            for (String part : parts) {
                sender.send(side, side.sql(part));
            }
        });
    }
}
