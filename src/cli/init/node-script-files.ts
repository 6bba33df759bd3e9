import { dirname, join, resolve } from 'node:path';
import { PROGRAM_FILE } from '../../../adapters/ssh/setup-summary.ts';
import { readEarlierFolders } from '../systemd/earlier-folders.ts';
import { serviceWithConfig } from '../systemd/installed.ts';
import { filesNamedAfter } from '../systemd/secret-files.ts';

/** `init` writes this script beside the config. Whoever runs it later lets the key of that day in again. */
export const NODE_SCRIPT_FILE = 'bascule-node.sh';
export const INSTALLER_FILE = 'bascule-node-installer.sh';

/** The script and its two parts stay in their folder when the config moves to the service. */
export function findNodeScripts(configFile: string): readonly string[] {
  const earlier = serviceWithConfig(configFile) ? readEarlierFolders() : [];
  const folders = new Set([dirname(resolve(configFile)), ...earlier]);
  const names = [NODE_SCRIPT_FILE, INSTALLER_FILE, PROGRAM_FILE];
  return [...folders].flatMap((folder) => names.flatMap((name) => filesNamedAfter(join(folder, name), /^$/)));
}
