import io.reactivelock.*;
import io.reactivelock.fencing.*;
import io.reactivelock.operate.*;
import io.reactivelock.operate.page.*;
import io.reactivelock.spi.*;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;

abstract class Preamble {
    LockBackend backend;
    FencingGuard guard;
}
