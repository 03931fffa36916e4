import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;

class Api {
  public static void main(String[] args) throws Exception {
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(System.getenv("PORT"))), 0);
    server.createContext("/orders", exchange -> exchange.sendResponseHeaders(204, -1));
    server.start();
  }
}
