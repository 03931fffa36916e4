import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;

/** The HTTP server and the switch that the Java services share. */
final class Service {
  static final boolean IS_BROKEN = "broken".equals(System.getenv("FORM"));

  /** Serves GET requests for one path. The handler returns the body of the response. If it throws, the status is 503. */
  static void serve(String path, Callable<String> handler) throws IOException {
    try {
      // The first call loads the client's classes, which takes long. A failure must not keep the service from starting.
      handler.call();
    } catch (Exception error) {
      System.out.println("the warm-up failed: " + error);
    }
    System.setProperty("sun.net.httpserver.nodelay", "true");
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(System.getenv("PORT"))), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext(path, exchange -> {
      System.out.println("received GET " + path);
      int status = 200;
      String body = "unavailable";
      String reason = "";
      try {
        body = handler.call();
      } catch (Exception error) {
        status = 503;
        reason = error.getCause() == null ? error.toString() : error + ": " + error.getCause();
      }
      System.out.println("finished GET " + path + " " + status + " " + reason);
      try (exchange) {
        var bytes = body.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
      }
    });
    server.start();
    System.out.println("started");
  }
}
