import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Scanner;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;

/** Usage: java Client DRIVER PORT [shell]. drivers.long.test.ts says what every client does. */
public class Client {
  static boolean isShell;

  interface LineRunner {
    void run(String line) throws SQLException;
  }

  static void runShell(LineRunner runner) {
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      try {
        runner.run(lines.nextLine());
        System.out.println("ok");
      } catch (SQLException | RuntimeException error) {
        System.out.println(error.toString().replace('\n', ' '));
      }
    }
    System.exit(0);
  }

  public static void main(String[] args) throws SQLException {
    isShell = args.length > 2;
    var address = "://127.0.0.1:" + args[1];
    switch (args[0]) {
      case "pgjdbc" -> useJdbc("jdbc:postgresql" + address + "/postgres?user=postgres");
      case "connector-j" -> useJdbc("jdbc:mysql" + address + "/shop?user=root" + (isShell ? "" : "&useCursorFetch=true"));
      case "mariadb-java" -> useJdbc("jdbc:mariadb" + address + "/shop?user=root&useServerPrepStmts=true&sslMode=disable");
      default -> useJedis("redis" + address);
    }
  }

  static void useJdbc(String url) throws SQLException {
    try (var db = DriverManager.getConnection(url)) {
      if (isShell) runShell(line -> {
        var statement = db.prepareStatement(line);
        if (line.contains("?")) statement.setInt(1, 1);
        statement.execute();
      });
      var one = db.prepareStatement("SELECT id AS case_one FROM items WHERE id = ?");
      for (int id = 1; id <= 20; id++) {
        one.setInt(1, id);
        one.executeQuery().close();
      }
      try {
        db.createStatement().execute("SELECT case_error FROM items");
      } catch (SQLException expected) {
        db.isValid(0);
      }
      db.setAutoCommit(false);
      var write = db.prepareStatement("UPDATE items case_write SET note = ? WHERE id = 1");
      for (int count = 0; count < 8; count++) {
        write.setString(1, "it's secret");
        write.addBatch();
      }
      write.executeBatch();
      var all = db.createStatement();
      all.setFetchSize(3000);
      for (var rows = all.executeQuery("SELECT note AS case_all FROM items"); rows.next(); ) {}
      db.commit();
    }
  }

  static void useJedis(String url) {
    try (var jedis = new Jedis(url)) {
      if (isShell) runShell(line -> jedis.sendCommand(Protocol.Command.valueOf(line.split(" ")[0]), line.split(" ")[1]));
      for (int id = 0; id < 20; id++) jedis.get("one:" + id);
      var transaction = jedis.multi();
      transaction.set("write:secret", "secret");
      transaction.exec();
      var pipeline = jedis.pipelined();
      pipeline.incr("write:secret");
      pipeline.lrange("all:items", 0, -1);
      pipeline.sync();
    }
  }
}
