/** Usual ports of databases, caches, brokers, mail servers and collectors. */
const STORE_PORTS = new Set([
  22, 25, 53, 1025, 1433, 1521, 1883, 2181, 2379, 3306, 4222, 4317, 4318, 5432, 5672, 6379, 6432, 7687, 9042, 9092, 9200, 11_211,
  26_257, 26_379, 27_017, 29_092,
]);

export function isStorePort(port: number): boolean {
  return STORE_PORTS.has(port);
}
