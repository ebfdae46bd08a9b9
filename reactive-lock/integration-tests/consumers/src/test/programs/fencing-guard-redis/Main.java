import io.lettuce.core.RedisClient;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.redis.RedisFencingGuard;

class Main {
    public static void main(String[] arguments) throws Exception {
        RedisFencingGuard guard = RedisFencingGuard.create(
                RedisClient.create(System.getenv("REDIS")).connect().reactive());
        FencingToken token = new FencingToken(7, new Holder(1, 2));
        guard.advance("stock:42", token).then(guard.set("stock:42", token, "41")).block();
        System.out.println("held stock:42");
        System.exit(0);
    }
}
