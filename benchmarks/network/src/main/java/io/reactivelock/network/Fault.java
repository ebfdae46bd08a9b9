package io.reactivelock.network;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The outages of a run. Each begins at a random moment of the work, and returns when a healthy client has servers. */
enum Fault {
    CUT_FROM_DATABASE(
            true, (lab, victim) -> lab.network().cut(of(victim), lab.postgres().hosts())),
    REQUESTS_TO_DATABASE_VANISH(
            true, (lab, victim) -> lab.network().drop(of(victim), lab.postgres().hosts())),
    REPLIES_OF_DATABASE_VANISH(
            true, (lab, victim) -> lab.network().drop(lab.postgres().hosts(), of(victim))),
    CUT_FROM_LOCK_SERVERS(
            true, (lab, victim) -> lab.network().cut(of(victim), lab.locks().hosts())),
    REPLIES_OF_LOCK_SERVERS_VANISH(
            true, (lab, victim) -> lab.network().drop(lab.locks().hosts(), of(victim))),
    CUT_FROM_ALL(true, (lab, victim) -> lab.network().isolate(victim.host())),
    LOSS(true, (lab, victim) -> lab.network().lose(victim.host(), 25)),
    PAUSE(true, (lab, victim) -> victim.signal("STOP")) {
        @Override
        void end(Lab lab, Client victim) {
            victim.signal("CONT");
        }
    },
    FORGOTTEN_FLOWS(false, (lab, victim) -> lab.network().forget(victim.host())),

    /** The leader still reaches all clients, but no other member. */
    ETCD_LEADER_WITHOUT_PEERS(
            false,
            (lab, victim) -> replace(
                    lab,
                    lab.locks()::leader,
                    old -> lab.network().cut(List.of(old), lab.locks().others(old)))),

    /** The leader and the victim are on one side, and the other members and the other client on the other. */
    ETCD_LEADER_WITH_A_CLIENT(true, (lab, victim) -> replace(lab, lab.locks()::leader, old -> split(lab, old, victim))),

    /** The victim goes on taking locks from a master that has been replaced, so only the guard protects the data. */
    REDIS_MASTER_WITH_A_CLIENT(
            true, (lab, victim) -> replace(lab, lab.locks()::master, old -> split(lab, old, victim))),

    REDIS_MASTER_VANISHES(false, (lab, victim) -> replace(lab, lab.locks()::master, lab.network()::isolate)),

    POSTGRES_FAILOVER(false, (lab, victim) -> {
        lab.network().isolate(lab.postgres().primary());
        Commands.pause(Duration.ofSeconds(3));
        lab.postgres().promote();
    }) {
        @Override
        void end(Lab lab, Client victim) {
            lab.postgres().stopStandby();
            lab.network().heal();
            lab.postgres().addStandby();
        }
    };

    /** Whether the victim need not work until the healing. */
    final boolean cutsVictimOff;

    @SuppressWarnings("ImmutableEnumChecker") // the lambdas above keep no state
    private final BiConsumer<Lab, Client> start;

    Fault(boolean cutsVictimOff, BiConsumer<Lab, Client> start) {
        this.cutsVictimOff = cutsVictimOff;
        this.start = start;
    }

    void begin(Lab lab, Client victim) {
        start.accept(lab, victim);
    }

    void end(Lab lab, Client victim) {
        lab.network().heal();
    }

    private static List<Host> of(Client client) {
        return List.of(client.host());
    }

    /** Cuts off the host that has a role, and waits until the others have taken over. */
    private static void replace(Lab lab, Supplier<Optional<Host>> role, Consumer<Host> cutOff) {
        Commands.await("agreement among the lock servers", () -> role.get().isPresent());
        Host old = role.get().orElseThrow();
        cutOff.accept(old);
        // The host can have both roles, and the servers are healthy only when each role has moved.
        Commands.await(
                "a master and a leader on the other hosts",
                () -> Stream.of(lab.locks().master(), lab.locks().leader())
                        .allMatch(holder -> holder.filter(host -> host != old).isPresent()));
    }

    private static void split(Lab lab, Host server, Client victim) {
        Stream<Host> clients =
                lab.clients().stream().filter(other -> other != victim).map(Client::host);
        lab.network()
                .cut(
                        List.of(server, victim.host()),
                        Stream.concat(lab.locks().others(server).stream(), clients)
                                .toList());
    }
}
