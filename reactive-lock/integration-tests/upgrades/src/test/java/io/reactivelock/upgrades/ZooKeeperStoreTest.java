package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.reactivelock.releases.Release;
import io.reactivelock.testservers.ZooKeeperEnsemble;
import io.reactivelock.upgrades.application.ZooKeeperApplication;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import reactor.core.publisher.Sinks;

/** A row is the path of a node, its data, and its mode. The test's session owns the loaded ephemeral nodes. */
@DisplayName("ZooKeeper across releases")
@Tag("nightly")
class ZooKeeperStoreTest extends StoreContract<ZooKeeperApplication> {
    private ZooKeeperEnsemble server;
    private ZooKeeper client;
    private String chroot;

    ZooKeeperStoreTest() {
        super("zookeeper", ZooKeeperApplication.class, "reactive-lock-zookeeper");
    }

    @BeforeAll
    void start() throws IOException {
        server = ZooKeeperEnsemble.start(1);
        Sinks.Empty<Void> connected = Sinks.empty();
        client = new ZooKeeper(server.connectString(), (int) ZooKeeperApplication.SESSION_TIMEOUT.toMillis(), event -> {
            if (event.getState() == KeeperState.SyncConnected) {
                connected.tryEmitEmpty();
            }
        });
        await(connected.asMono());
    }

    @AfterAll
    void stop() throws InterruptedException {
        client.close();
        server.close();
    }

    @Override
    boolean confirmsRepeatedRelease(Release release) {
        return false;
    }

    @Override
    List<String> emptyStore() throws Exception {
        chroot =
                client.create("/" + UUID.randomUUID(), new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        return List.of(server.connectString() + chroot);
    }

    @Override
    List<List<String>> rows() throws Exception {
        List<List<String>> rows = new ArrayList<>();
        List<String> paths = ZKUtil.listSubTreeBFS(client, chroot);
        for (String path : paths.subList(1, paths.size())) {
            Stat stat = new Stat();
            byte[] data = client.getData(path, false, stat);
            CreateMode mode = stat.getEphemeralOwner() == 0 ? CreateMode.PERSISTENT : CreateMode.EPHEMERAL;
            rows.add(List.of(path.substring(chroot.length()), new String(data, ISO_8859_1), mode.name()));
        }
        return rows;
    }

    @Override
    void insert(List<String> row) throws Exception {
        client.create(
                chroot + row.get(0),
                row.get(1).getBytes(ISO_8859_1),
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                CreateMode.valueOf(row.get(2)));
    }
}
