import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.postgresql.internal.PostgresFence;

class Main {
    public static void main(String[] arguments) throws Exception {
        System.out.println("held " + PostgresFence.create(FencingGuardOptions.defaults()).createSchema().what());
    }
}
