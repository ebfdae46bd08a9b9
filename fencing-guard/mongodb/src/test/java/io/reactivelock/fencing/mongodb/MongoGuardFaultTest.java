package io.reactivelock.fencing.mongodb;

import static com.mongodb.client.model.Updates.inc;
import static io.reactivelock.fencing.RecordGuardContract.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoWriteException;
import com.mongodb.ServerAddress;
import com.mongodb.WriteError;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import com.mongodb.reactivestreams.client.MongoClient;
import com.mongodb.reactivestreams.client.MongoClients;
import com.mongodb.reactivestreams.client.MongoCollection;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.RecordGuardContract;
import io.reactivelock.testservers.MongoExtension;
import io.reactivelock.testservers.MongoReplicaSet;
import io.reactivelock.testservers.TcpProxy;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Mono;

/** Timeouts and step-downs, with a driver that repeats no write. */
@Tag("nightly")
class MongoGuardFaultTest {
    @RegisterExtension
    static final MongoExtension MONGODB = new MongoExtension();

    @AutoClose
    private static MongoReplicaSet server;

    private final List<BsonDocument> updates = new CopyOnWriteArrayList<>();
    private final TcpProxy proxy =
            TcpProxy.to(server.address(0).getHostString(), server.address(0).getPort());
    private final MongoClient client = MongoClients.create(MongoClientSettings.builder()
            .applyConnectionString(new ConnectionString(
                    "mongodb://" + proxy.host() + ":" + proxy.port() + "/?retryWrites=false&heartbeatFrequencyMS=500"))
            .addCommandListener(new CommandListener() {
                @Override
                public void commandStarted(CommandStartedEvent event) {
                    if (event.getCommandName().equals("update")) {
                        updates.add(event.getCommand().clone());
                    }
                }
            })
            .build());
    private final MongoCollection<Document> stock = client.getDatabase("shop").getCollection("stock");
    private final MongoFencingGuard guard = MongoFencingGuard.create(stock);
    private final String item = RecordGuardContract.newResource();
    private final FencingToken token = RecordGuardContract.token(7);

    @BeforeAll
    static void start() {
        server = MongoReplicaSet.start(1);
        server.awaitPrimary();
    }

    @AfterEach
    void close() {
        client.close();
        proxy.close();
    }

    @Test
    @DisplayName("G10: a write waits for the journal, and has a time limit")
    void waitsForTheJournalWithinATimeLimit() {
        guard.advance(item, token).block(PATIENCE);
        assertThat(updates.get(0).getDocument("writeConcern")).containsEntry("j", BsonBoolean.TRUE);
        assertThat(updates.get(0)).containsKey("maxTimeMS");
    }

    @Test
    @DisplayName("E9: an update that times out has an unknown outcome")
    void reportsATimeoutAsUnknown() {
        guard.advance(item, token).block(PATIENCE);
        proxy.swallowReplies();
        assertUnknown(MongoFencingGuard.create(stock.withTimeout(500, TimeUnit.MILLISECONDS))
                .update(item, token, inc("units", -1)));
    }

    @Test
    @DisplayName("E9: after a step-down an advance is repeated, and an update has an unknown outcome")
    void repeatsAnAdvanceButNoUpdateAfterAStepDown() {
        interruptNextUpdate();
        guard.advance(item, token).block(PATIENCE);
        assertThat(updates).hasSize(2);

        interruptNextUpdate();
        assertUnknown(guard.update(item, token, inc("units", -1)));
        assertThat(updates).hasSize(3);
    }

    @Test
    @DisplayName("A12: an advance fails as transient if its repeat after a step-down is rejected")
    void reportsARejectedRepeatAsTransient() {
        Document validated = Document.parse("{create: 'validated', validator: {required: {$exists: true}}}");
        Mono.from(client.getDatabase("shop").runCommand(validated)).block(PATIENCE);
        interruptNextUpdate();

        Mono<Void> advance = MongoFencingGuard.create(client.getDatabase("shop").getCollection("validated"))
                .advance(item, token);

        assertThatThrownBy(() -> advance.block(PATIENCE))
                .isInstanceOfSatisfying(
                        FencingGuardException.class, e -> assertThat(e.kind()).isEqualTo(Kind.TRANSIENT));
    }

    @ParameterizedTest
    @CsvSource({"189, UNKNOWN", "121,"})
    @DisplayName("E9: a step-down as a write error has an unknown outcome; a failed validation passes through")
    void classifiesWriteErrors(int code, Kind kind) {
        MongoWriteException error = new MongoWriteException(
                new WriteError(code, "failed", new BsonDocument()), new ServerAddress(), Set.of());
        assertThat(guard.kind(error)).isEqualTo(kind);
    }

    private void interruptNextUpdate() {
        Document failPoint = Document.parse(
                "{configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['update'], errorCode: 189}}");
        Mono.from(client.getDatabase("admin").runCommand(failPoint)).block(PATIENCE);
    }

    private static void assertUnknown(Mono<Void> update) {
        assertThatThrownBy(() -> update.block(PATIENCE))
                .isInstanceOfSatisfying(
                        FencingGuardException.class, e -> assertThat(e.kind()).isEqualTo(Kind.UNKNOWN));
    }
}
