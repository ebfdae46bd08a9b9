import io.reactivelock.fencing.postgresql.internal.PostgresSchema;

class Main {
    public static void main(String[] arguments) throws Exception {
        System.out.println(PostgresSchema.SCRIPT.contains("fencing_guard") ? "held createSchema" : "no script");
    }
}
