import io.reactivelock.LockRequest;

class Main {
    public static void main(String[] arguments) throws Exception {
        System.out.println("held " + LockRequest.of("item:42").name());
    }
}
