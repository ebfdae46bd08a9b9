package io.reactivelock.network;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The calls, threads, connections and sessions that remain when the network is healthy and the clients rest. */
final class Leftovers {

    /** Longer than an idle thread lives, and than the server's keep-alives need. */
    private static final Duration SETTLING = Duration.ofMinutes(4);

    /** Event loops and timers start their threads at their first use, which may be during a fault. */
    private static final int LAZY_THREADS = 16;

    private final Lab lab;
    private final Map<Client, Integer> threadsAtStart = new HashMap<>();

    Leftovers(Lab lab) {
        this.lab = lab;
        lab.clients()
                .forEach(client -> threadsAtStart.put(client, client.state().threads()));
    }

    List<String> afterSettling() {
        List<String> found = new ArrayList<>();
        Commands.within(SETTLING, () -> {
            found.clear();
            lab.clients().forEach(client -> look(client, found));
            return found.isEmpty();
        });
        return found;
    }

    private void look(Client client, List<String> found) {
        Host host = client.host();
        long running = client.calls().stream()
                .filter(call -> call.isGuarded() && call.outcome() == Outcome.RUNNING)
                .count();
        Client.State state = client.state();
        List<String> ports = host.openPorts();
        String ofHost = " FROM pg_stat_activity WHERE client_addr = '" + host.address() + "'";
        long orphans = lab.postgres().ask("SELECT client_port" + ofHost).stream()
                .filter(port -> !ports.contains(port))
                .count();
        int transactions = lab.postgres()
                .ask("SELECT pid" + ofHost + " AND xact_start < now() - interval '5 s'")
                .size();
        int further = state.threads() - threadsAtStart.getOrDefault(client, 0);
        note(found, running, "calls on " + host + " have not ended");
        note(found, state.borrowed(), "connections on " + host + " have not returned to their pools");
        note(found, state.inDriver(), "threads on " + host + " are in the driver: " + state.names());
        note(found, further > LAZY_THREADS ? further : 0, "more threads run on " + host + " than at the start");
        note(found, orphans, "sessions of " + host + " have no connection");
        note(found, transactions, "sessions of " + host + " have an open transaction");
    }

    private static void note(List<String> found, long count, String what) {
        if (count > 0) {
            found.add(count + " " + what);
        }
    }
}
