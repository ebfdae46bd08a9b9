import io.reactivelock.fencing.postgresql.RowFence;
import io.reactivelock.fencing.postgresql.internal.PostgresSchema;

class Main {
    public static void main(String[] arguments) throws Exception {
        RowFence rows = RowFence.of("fencing_guard", "resource", "");
        System.out.println(PostgresSchema.SCRIPT.contains(rows.table()) ? "held createSchema" : "no script");
    }
}
