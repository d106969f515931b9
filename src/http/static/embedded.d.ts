/** The web UI files embedded by the build. The module does not exist when running from source. */

declare module "kapacitor:pages" {
  /** Maps each URL path to the path of its gzipped file. */
  const files: Readonly<Record<string, string>>;
  export default files;
}
