// The same service in each runtime. /hot computes in a library, /quadratic in a loop of its own, /healthy only sleeps, and /calls
// makes a quick and a slow call to the service `store`. The work lasts for a fixed CPU time, so it is the same on any machine.

export const STORE_PROGRAM: string = `require('http').createServer(({ url }, response) =>
  AbortSignal.timeout(url === '/slow' ? 150 : 0).addEventListener('abort', () => response.end('ok'))).listen(process.env.PORT, process.env.BIND);`;

export const NODE_PROGRAM: string = `const { createHash } = require('crypto');
const cpuMs = () => process.cpuUsage().user / 1000;
const rows = Array.from({ length: 1000 }, (_, id) => ({ id }));
const block = Buffer.alloc(1 << 20);
function signReport() { // hot
  for (const end = cpuMs() + 150; cpuMs() < end; ) createHash('sha512').update(block).digest();
}
function mergeRows() {
  for (const end = cpuMs() + 150; cpuMs() < end; )
    for (let id = 0; id < 1000; id++) rows[id].twin = rows.find((other) => other.id === id); // quadratic
}
let store;
async function askStore() {
  const { once } = require('events');
  store = store || require('net').connect(8000, 'store').on('end', () => (store = undefined));
  store.write('GET /quick HTTP/1.1\\r\\nHost: store\\r\\n\\r\\n');
  await once(store, 'data');
  store.write('GET /slow HTTP/1.1\\r\\nHost: store\\r\\n\\r\\n'); // calls
  await once(store, 'data');
}
const routes = { '/hot': signReport, '/quadratic': mergeRows, '/calls': askStore, '/healthy': () => new Promise((done) => AbortSignal.timeout(60).addEventListener('abort', done)) };
require('http').createServer(async ({ url }, response) => {
  if (routes[url]) await routes[url]();
  response.end(String(global.own));
}).listen(process.env.PORT, process.env.BIND);`;

export const PYTHON_PROGRAM: string = `import json, os, sys, time
ROWS = [{"id": number} for number in range(500)]
def sign_report():
    end = os.times()[0] + 0.15
    while os.times()[0] < end:
        json.dumps(ROWS * 9)  # hot
def merge_rows():
    end = os.times()[0] + 0.15
    while os.times()[0] < end:
        [[other for other in ROWS if other["id"] == row["id"]] for row in ROWS]  # quadratic
def ask_store():
    from urllib.request import urlopen
    urlopen("http://store:8000/quick").read()
    urlopen("http://store:8000/slow").read()  # calls
ROUTES = {"/hot": sign_report, "/quadratic": merge_rows, "/calls": ask_store, "/healthy": lambda: time.sleep(0.06)}
def application(environ, respond):
    ROUTES.get(environ["PATH_INFO"], list)()
    respond("200 OK", [])
    return [getattr(sys, "own", "").encode()]
if __name__ == "__main__":
    from wsgiref.simple_server import make_server
    server = make_server(os.environ["BIND"], int(os.environ["PORT"]), application)
    os.wait() if os.fork() else server.serve_forever()
`;

export const JAVA_PROGRAM: string = `package shop;
import com.sun.net.httpserver.*;
import java.net.*;
public class Shop {
  static volatile Object kept;
  static long cpuMs() { return java.lang.management.ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() / 1000000; }
  static void signReport() {
    for (long end = cpuMs() + 150; cpuMs() < end; ) for (int at = 0; at < 999; at++) kept = java.util.regex.Pattern.compile("(a|b)+[c-x]{2,}y"); // hot
  }
  static void mergeRows(int[] ids) {
    for (long end = cpuMs() + 150; cpuMs() < end; ) for (int a : ids) for (int b : ids) if (a == b) kept = ids; // quadratic
  }
  static void askStore() throws Exception {
    new URL("http://store:8000/quick").openStream().close();
    new URL("http://store:8000/slow").openStream().close(); // calls
  }
  public static void main(String[] args) throws Exception {
    HttpServer server = HttpServer.create(new InetSocketAddress(System.getenv("BIND"), Integer.parseInt(System.getenv("PORT"))), 0);
    server.createContext("/", exchange -> {
      try {
        switch (exchange.getRequestURI().getPath()) {
          case "/hot": signReport(); break;
          case "/quadratic": mergeRows(java.util.stream.IntStream.range(0, 2000).toArray()); break;
          case "/calls": askStore(); break;
          case "/healthy": Thread.sleep(60);
        }
      } catch (Exception error) { throw new RuntimeException(error); }
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write(System.getProperty("own", "").getBytes());
      exchange.close();
    });
    server.start();
  }
}`;

/** The user's own hooks. A service that has loaded its hook responds with 'kept'. */
export const OWN_HOOKS: Readonly<Record<string, string>> = {
  'api/hooks/own.cjs': "global.own = 'kept';",
  'api/hooks/sitecustomize.py': 'import sys\nsys.own = "kept"\n',
};

/** Returns the number of the line that ends with this comment. */
export function findLine(program: string, comment: 'hot' | 'quadratic' | 'calls'): number {
  return program.split('\n').findIndex((line) => line.endsWith(` ${comment}`)) + 1;
}
