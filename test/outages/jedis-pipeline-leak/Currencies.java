import java.time.Duration;
import redis.clients.jedis.ClientSetInfoConfig;
import redis.clients.jedis.ConnectionPoolConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisPooled;

/**
 * Reads a set in a pipeline of Jedis. The forms differ only in the library's version: the older one does not return the
 * connection of a failed pipeline to the pool.
 */
public final class Currencies {
  public static void main(String[] args) throws Exception {
    var pool = new ConnectionPoolConfig();
    pool.setMaxWait(Duration.ofSeconds(1));
    // The pool pings its idle connections this often, and discards the dead ones.
    pool.setTimeBetweenEvictionRuns(Duration.ofMillis(500));
    var client = DefaultJedisClientConfig.builder().timeoutMillis(1_000).clientSetInfoConfig(ClientSetInfoConfig.DISABLED).build();
    var redis = new JedisPooled(HostAndPort.from(System.getenv("REDIS_ADDRESS")), client, pool);

    Service.serve("/currencies", () -> {
      try (var pipeline = redis.pipelined()) {
        var currencies = pipeline.smembers("currencies");
        pipeline.sync();
        return currencies.get().toString();
      }
    });
  }
}
