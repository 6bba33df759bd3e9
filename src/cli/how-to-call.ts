import { existsSync, realpathSync } from 'node:fs';
import { join, relative } from 'node:path';
import { findProgram } from './find-program.ts';
import { isInside, isSystemdRunning, servicePlaces } from './systemd/places.ts';
import { findProgramFiles, sudoLine } from './systemd/program.ts';

export const isInImage = (env: NodeJS.ProcessEnv): boolean => env['container'] === 'docker';

/** A global installation links the command to the launcher. Another installation of that name does not count. */
function isOnPath(env: NodeJS.ProcessEnv): boolean {
  const command = findProgram('bascule', env);
  return command !== undefined && realpathSync(command) === findProgramFiles().launcher;
}

/** A checkout runs its sources. */
const isCheckout = (): boolean => existsSync(join(import.meta.dirname, '../main.ts'));

/** Writes what people type for `bascule` where this runs, so that the line can be copied as it is. */
export function howToCall(verb: string, env: NodeJS.ProcessEnv = process.env): string {
  if (isUnderCompose(env)) return `bascule ${verb}`;
  if (isInImage(env)) return `docker run -it --rm -v bascule:/data bascule ${verb}`;
  // The command that `bascule init --service` installs sets this.
  if (env['BASCULE_COMMAND'] !== undefined) return `sudo bascule ${verb}`;
  if (isOnPath(env)) return env['SUDO_USER'] === undefined ? `bascule ${verb}` : `sudo bascule ${verb}`;
  // With --no, npx never fetches a package of that name from a registry.
  return isCheckout() ? `npm run --silent bascule -- ${verb}` : `npx --no bascule ${verb}`;
}

/** Writes the way from the demo to a real cluster. In a clone it is the README's, which installs the program first. */
export function howToSetUp(): string {
  if (!isCheckout()) return howToCall('init');
  const sudo = process.getuid?.() ? 'sudo ' : '';
  return `${sudo}npm install --global --install-links . && ${sudo}bascule init`;
}

export const howToShowSite = (site: string): string =>
  `${isCheckout() ? 'npm start --' : howToCall('demo')} --site ${site}`;

/** Says in a sentence how the bot can go on without this terminal. */
export function howToKeepRunning(env: NodeJS.ProcessEnv = process.env): string {
  if (isInImage(env)) return `To keep it running, stop it here first, then type: ${howToStartImage(env)}`;
  if (isSystemdRunning())
    return `To keep it running after you log out, stop it and type: ${howToCall('init --service', env)}`;
  return 'docs/operations.md shows how to keep it running after you log out.';
}

export const howToRestartService = (): string => (process.getuid?.() ? sudoLine(['restart']) : howToCall('restart'));

/** compose.yaml sets this. The host then has bin/bascule-compose as its command `bascule`. */
const isUnderCompose = (env: NodeJS.ProcessEnv): boolean => env['BASCULE_COMPOSE'] !== undefined;

/** The image alone starts the bot with the config in its volume. */
function howToStartImage(env: NodeJS.ProcessEnv): string {
  if (isUnderCompose(env)) return 'docker compose up -d';
  return 'docker run -d --name bascule --restart unless-stopped --read-only --uts=host -v bascule:/data bascule';
}

/** Writes a call whose output is a script. With a terminal, Docker would end its lines with CR LF, which sh refuses. */
export function howToPrintScript(verb: string, env: NodeJS.ProcessEnv = process.env): string {
  if (isInImage(env) && !isUnderCompose(env)) return `docker run --rm -v bascule:/data bascule ${verb}`;
  return howToCall(verb, env);
}

export const howToStart = (env: NodeJS.ProcessEnv = process.env): string =>
  isInImage(env) ? howToStartImage(env) : howToCall('start', env);

/**
 * Feeds one of the bot's files to a command in the shell where people type `bascule`. In the image, the file is in the
 * volume, and under Compose in the folder `data` of the clone.
 */
export function commandReadingBotFile(path: string, command: string, env: NodeJS.ProcessEnv = process.env): string {
  if (isUnderCompose(env)) return `${command} < ${relative('/', path)}`;
  if (isInImage(env)) return `docker run --rm -v bascule:/data --entrypoint cat bascule ${path} | ${command}`;
  // The shell that typed sudo may not open the service's folder.
  if (env['SUDO_USER'] !== undefined && isInside(path, servicePlaces().configFolder))
    return `sudo cat ${path} | ${command}`;
  return `${command} < ${path}`;
}
