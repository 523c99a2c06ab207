// Tells a database's major version, within which its files stay compatible in both directions.

/** Each product with its official image, the prefix of that image's version variable, and the numbers in a major version. */
const products: readonly (readonly [
  name: string,
  image: string,
  prefix: string,
  numbers: number,
])[] = [
  ['PostgreSQL', 'postgres', 'PG', 1],
  ['MariaDB', 'mariadb', 'MARIADB', 2],
  ['MySQL', 'mysql', 'MYSQL', 2],
  ['MongoDB', 'mongo', 'MONGO', 2],
  ['Redis', 'redis', 'REDIS', 1],
  ['Valkey', 'valkey/valkey', 'VALKEY', 1],
  ['RabbitMQ', 'rabbitmq', 'RABBITMQ', 1],
  ['InfluxDB', 'influxdb', 'INFLUXDB', 1],
  ['Cassandra', 'cassandra', 'CASSANDRA', 1],
  ['CouchDB', 'couchdb', 'COUCHDB', 1],
  ['Neo4j', 'neo4j', 'NEO4J', 1],
  ['Prometheus', 'prom/prometheus', 'PROMETHEUS', 1],
];

/** Reads an image's `NAME=value` entries. The result is empty, or such as `PostgreSQL 17`. */
export function majorVersionIn(environment: readonly string[]): string {
  const found = products.flatMap(([name, , prefix, numbers]) => {
    // A Debian version may begin with an epoch.
    const entry = new RegExp(
      String.raw`^${prefix}_(?:MAJOR|VERSION)=(?:\d:)?${majorPattern(numbers)}`,
    );
    const major = environment.map((one) => entry.exec(one)?.[1]).find(Boolean);
    return major ? `${name} ${major}` : [];
  });
  return found.join(' and ');
}

/** True for a canonical tag such as `postgres:17-alpine`, which its publisher keeps within one major version. */
export function tagFixesMajor(tag: string): boolean {
  return products.some(([, image, , numbers]) =>
    new RegExp(`^${image}:${majorPattern(numbers)}`).test(tag),
  );
}

function majorPattern(numbers: number): string {
  return String.raw`v?(\d{1,4}(?:\.\d{1,4}){${numbers - 1}})`;
}
