/** The database of a remote write that names none. */
export const REMOTE_WRITE_DB = "prometheus";
