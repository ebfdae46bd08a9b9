import com.mongodb.client.model.Updates;
import com.mongodb.reactivestreams.client.MongoDatabase;
import io.reactivelock.*;
import io.reactivelock.fencing.mongodb.MongoFencingGuard;

abstract class Preamble {
    MongoDatabase database;
    LockClient locks;
}
