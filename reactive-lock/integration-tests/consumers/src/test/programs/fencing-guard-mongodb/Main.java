import com.mongodb.client.model.Updates;
import com.mongodb.reactivestreams.client.MongoClients;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.fencing.mongodb.MongoFencingGuard;

class Main {
    public static void main(String[] arguments) throws Exception {
        MongoFencingGuard guard = MongoFencingGuard.create(
                MongoClients.create(System.getenv("MONGODB")).getDatabase("shop").getCollection("stock"));
        FencingToken token = new FencingToken(7, new Holder(1, 2));
        guard.advance("stock:42", token).then(guard.update("stock:42", token, Updates.set("units", 41))).block();
        System.out.println("held stock:42");
        System.exit(0);
    }
}
