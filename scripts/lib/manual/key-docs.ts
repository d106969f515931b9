/** Descriptions of configuration keys whose section has none, by `section.key` or by key alone. */

const DOCS: Readonly<Record<string, string>> = {
  args: "Arguments for the program.",
  brokers: "Broker addresses, each as host:port.",
  "bcrypt-cost": "Cost factor for password hashing. Each increment doubles the hashing time.",
  "client-id": "Client ID. Each Kapacitor server needs a different one.",
  "disable-subscriptions": "Do not create subscriptions in InfluxDB.",
  enabled: "Enable this section.",
  "excluded-subscriptions": "Databases and retention policies not to subscribe to.",
  functions:
    "One table per function, named `[udf.functions.NAME]`. Scripts call the function as `@NAME()`.",
  headers: "HTTP headers for every request.",
  "insecure-skip-verify": "Skip verification of the server's TLS certificate.",
  password: "Password for authentication.",
  "batch-pending": "Maximum number of full batches waiting to be processed.",
  "batch-size": "Number of points per batch.",
  "batch-timeout": "Maximum time to wait for a batch to fill.",
  "consistency-level": "Accepted for compatibility.",
  "retention-policy": "Retention policy that the points are assigned to.",
  url: "URL of the service.",
  "use-ssl": "Connect with TLS.",
  username: "Username for authentication.",
  "alert-template": "Template for the request body of alerts.",
  "row-template": "Template for the request body of the `httpPost` node.",

  "cluster.roles": "Accepted for compatibility.",
  "deadman.id": "Template for the event ID.",
  "deadman.interval": "Interval over which points are counted.",
  "deadman.message": "Message template.",
  "http.https-enabled": "Serve the API and the web UI over HTTPS.",
  "influxdb.name": "Name that scripts use in `.cluster('NAME')`.",
  "influxdb.subscription-protocol":
    "Protocol that InfluxDB uses to send subscription data: http, https or udp.",
  "influxdb.subscriptions-sync-interval": "How often to check for new databases to subscribe to.",
  "influxdb.udp-bind": "Address that UDP subscription listeners bind to.",
  "influxdb.urls": "Server URLs. After a connection error, the next URL is tried.",
  "kafka.id": "Name that handlers use to refer to this entry.",
  "load.dir": "Absolute path of the directory that contains folders such as `tasks` and `rules`.",
  "mqtt.default": "Use this entry when a handler does not name a broker.",
  "mqtt.name": "Name that handlers use to refer to this entry.",
  "reporting.enabled": "Has no effect.",
  "reporting.url": "Has no effect.",
  "stats.database": "Database that the points are assigned to.",
  "stats.enabled":
    "Make Kapacitor's internal statistics available to tasks as data points. The points are generated only while at least one task reads them.",
  "stats.stats-interval": "How often the internal statistics are collected.",
  "tls.max-version":
    "Maximum TLS version, in the same format as `min-version`. Default: the newest version.",
  "collectd.bind-address": "UDP address to listen on, as host:port.",
  "collectd.database": "Database that the points are assigned to.",
  "collectd.read-buffer":
    "Size of the socket receive buffer, in bytes. Default: set by the operating system.",
  "graphite.bind-address": "Address to listen on, as host:port.",
  "graphite.database": "Database that the points are assigned to.",
  "graphite.protocol": "Transport protocol: tcp or udp.",
  "graphite.udp-read-buffer":
    "Size of the socket receive buffer, in bytes. Default: set by the operating system.",
  "opentsdb.bind-address": "Address to listen on for both telnet and HTTP, as host:port.",
  "opentsdb.certificate": "Path of the PEM file with the certificate and the private key.",
  "opentsdb.database": "Database that the points are assigned to.",
  "opentsdb.log-point-errors":
    "Log why points were rejected. Only the first few errors are logged.",
  "opentsdb.tls-enabled": "Use TLS for connections.",
  "dns.record-names": "DNS names to resolve.",
  "dns.type": "DNS record type: SRV, A or AAAA.",
  "file-discovery.files":
    "JSON or YAML files that list targets and labels. File names may contain the wildcard `*`.",
  "scraper.bearer-token": "Bearer token to send to the targets.",
  "scraper.blacklist": "Targets to skip, each as host:port.",
  "scraper.db": "Database that the points are assigned to.",
  "scraper.discoverer-id": "The `id` of the discovery entry that provides the targets.",
  "scraper.discoverer-service":
    "Name of the discovery section, such as static-discovery, dns or kubernetes.",
  "scraper.metrics-path": "HTTP path to scrape. Default: /metrics.",
  "scraper.name": "Name of the scraper. It becomes the `job` tag of the points.",
  "scraper.params": "Query parameters, each with a list of values.",
  "scraper.proxy-url": "URL of an HTTP proxy for scrape requests.",
  "scraper.rp": "Retention policy that the points are assigned to.",
  "scraper.scheme": "URL scheme: http or https. Default: http.",
  "scraper.scrape-interval": "How often each target is scraped. Default: 1m.",
  "scraper.scrape-timeout": "Timeout for each scrape. Default: 10s.",
  "scraper.ssl-server-name": "Server name to verify in the TLS certificate.",
  "scraper.type": "Type of scraper. Use `prometheus`.",
  "static-discovery.labels": "Tags to add to all points from these targets.",
  "static-discovery.targets": "Target addresses, each as host:port.",
  "udp.bind-address": "Address to listen on, as host:port.",
  "udp.database": "Database that the points are assigned to.",

  "sasl-username": "SASL username.",
  "sasl-password": "SASL password.",
  "sasl-mechanism": "SASL mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER.",
  "sasl-version": "Accepted for compatibility.",
  "sasl-access-token": "Static access token for OAUTHBEARER.",
  "sasl-oauth-service": "OAuth provider. Use `custom` together with `sasl-oauth-token-url`.",
  "sasl-oauth-client-id": "OAuth client ID.",
  "sasl-oauth-client-secret": "OAuth client secret.",
  "sasl-oauth-token-url": "URL of the OAuth token endpoint.",
  "sasl-oauth-scopes": "OAuth scopes to request.",
  "sasl-oauth-token-expiry-margin": "How long before its expiry a token is renewed at the latest.",
  "sasl-oauth-tenant-id": "Azure AD tenant ID.",
  "sasl-oauth-parameters": "Additional parameters for the token request.",
  sasl_extensions: "SASL extensions for OAUTHBEARER.",
};

/** `path` is the key with the tables around it: `severity-map.OK`. */
export function keyDoc(section: string, path: string): string {
  if (section === "auth" && path.startsWith("meta-")) return "Accepted; users are kept here.";
  if (path.startsWith("sasl-gssapi")) return "Accepted; Kerberos is not supported.";
  return DOCS[`${section}.${path}`] ?? DOCS[path.replace(/^.*\./, "")] ?? "";
}
