import io.reactivelock.idempotency.IdempotencyOptions;

class Main {
    public static void main(String[] arguments) {
        IdempotencyOptions options = IdempotencyOptions.defaults().consumer("payments");
        System.out.println("held keys of " + options.consumer() + " for " + options.expiry());
    }
}
