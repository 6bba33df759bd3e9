import { existsSync } from 'node:fs';
import { join, sep } from 'node:path';

export const SERVICE_NAME = 'bascule';

/** It is not `bascule`: on a node, that account may run the node program as root. */
export const SERVICE_ACCOUNT = 'bascule-bot';

/** Tests name a folder in `BASCULE_ROOT` that stands in for `/`. */
export const systemPath = (path: string): string => join(process.env['BASCULE_ROOT'] ?? '/', path);

export function servicePlaces() {
  const unit = systemPath(`/etc/systemd/system/${SERVICE_NAME}.service`);
  const configFolder = systemPath('/etc/bascule');
  const stateFolder = systemPath('/var/lib/bascule');
  return {
    unit,
    dropIns: `${unit}.d`,
    configFolder,
    config: join(configFolder, 'bascule.yaml'),
    /** It exists only while an installation is being moved here. */
    moveNote: join(configFolder, 'moving.json'),
    earlierFolders: join(configFolder, 'earlier-folders'),
    stateFolder,
    store: join(stateFolder, 'bascule.sqlite'),
    keys: join(stateFolder, 'keys'),
    command: systemPath('/usr/local/bin/bascule'),
  };
}

/** A file of this name marks a config that was moved to the service. Up to 0.4.0, it was the config itself. */
export const retiredNameOf = (path: string): string => `${path}.moved`;

/** How sd_booted(3) knows it. */
export const isSystemdRunning = (): boolean => existsSync(systemPath('/run/systemd/system'));

export const isInside = (path: string, folder: string): boolean =>
  path === folder || path.startsWith(folder.endsWith(sep) ? folder : `${folder}${sep}`);

/** The unit hides these folders with `ProtectHome`. */
export const isInHomeFolder = (path: string): boolean =>
  ['/home', '/root', '/run/user'].some((folder) => isInside(path, systemPath(folder)));

/** The unit hides these folders with `PrivateTmp`, and the machine empties them. */
export const isInTemporaryFolder = (path: string): boolean =>
  ['/tmp', '/var/tmp'].some((folder) => isInside(path, systemPath(folder)));
