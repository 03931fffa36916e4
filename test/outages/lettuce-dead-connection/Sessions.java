import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandTimeoutException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.Delay;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Reads sessions on one shared connection of Lettuce. The broken form keeps that connection, however many commands time out. */
public final class Sessions {
  private static final RedisURI URI = RedisURI.create("redis://" + System.getenv("REDIS_ADDRESS") + "?timeout=2s");
  private static final RedisClient CLIENT =
      RedisClient.create(ClientResources.builder().reconnectDelay(Delay.constant(Duration.ofMillis(500))).build());
  private static CompletableFuture<StatefulRedisConnection<String, String>> current;

  /** Requests share one attempt to connect, so that they do not wait for one timeout after another. */
  private static synchronized CompletableFuture<StatefulRedisConnection<String, String>> connect() {
    if (current == null || current.isCompletedExceptionally()) {
      current = CLIENT.connectAsync(StringCodec.UTF8, URI).toCompletableFuture();
    }
    return current;
  }

  private static synchronized void discard(CompletableFuture<StatefulRedisConnection<String, String>> connection) {
    if (current != connection) return;
    current = null;
    connection.join().closeAsync();
  }

  private static String readSession() {
    var connection = connect();
    try {
      return String.valueOf(connection.join().sync().get("session:42"));
    } catch (RedisCommandTimeoutException error) {
      if (!Service.IS_BROKEN) discard(connection);
      throw error;
    }
  }

  public static void main(String[] args) throws Exception {
    CLIENT.setOptions(ClientOptions.builder()
        .socketOptions(SocketOptions.builder().connectTimeout(Duration.ofSeconds(2)).build())
        .disconnectedBehavior(ClientOptions.DisconnectedBehavior.REJECT_COMMANDS)
        .build());
    Service.serve("/session", Sessions::readSession);
  }
}
