/** Reads and validates `alertmanager.yml` for commands that run without a server. */

import { readConfig } from "#alertmanager/config/config.ts";
import { differencesOf } from "#alertmanager/differences.ts";
import { type AlertmanagerFiles, readAlertmanagerFiles } from "#tasks/load/alertmanager-files.ts";

export interface CheckedAlertmanagerFiles extends AlertmanagerFiles {
  /** How the file behaves differently than in Alertmanager. */
  readonly differences: readonly string[];
  /** The paths in the `*_file` keys of the receivers. */
  readonly secretFiles: readonly string[];
}

/** Throws `Error` with the file and line. */
export function checkAlertmanagerFiles(path: string): CheckedAlertmanagerFiles {
  const files = readAlertmanagerFiles(path);
  const config = readConfig(files.source);
  const integrations = [...config.receivers.values()].flatMap((one) => one.integrations);
  const secretFiles = integrations.flatMap((one) => one.files);
  const notes = [...files.notes, ...config.warnings];
  return { ...files, notes, differences: differencesOf(config), secretFiles };
}
