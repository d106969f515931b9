/** The web pages as the build puts them into the binary; absent when the program runs from source. */

declare module "kapacitor:pages" {
  /** Place below the page's address → path of the file, packed with gzip. */
  const files: Readonly<Record<string, string>>;
  export default files;
}
