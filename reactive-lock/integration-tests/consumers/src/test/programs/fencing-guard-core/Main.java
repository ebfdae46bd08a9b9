import io.reactivelock.fencing.FencingGuardOptions;

class Main {
    public static void main(String[] arguments) throws Exception {
        System.out.println("held " + FencingGuardOptions.defaults().replyTimeout());
    }
}
