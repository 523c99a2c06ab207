/** The metric that both the kernel path and the proxy report. */
export const portConnections = {
  name: 'shoal_published_port_connections_total',
  help: 'TCP connections and UDP flows that arrived at a published port of this node.',
  type: 'counter',
  labels: ['service', 'port', 'protocol', 'path'],
} as const;

/** How long a scrape waits for the counts of one path before it leaves them out. */
export const connectionCountMs = 500;
