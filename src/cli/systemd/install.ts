import { mkdirSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { envFileOf } from '../../config/env-file.ts';
import { readConfig } from '../../config/read.ts';
import type { Config } from '../../config/schema.ts';
import { fail } from '../../core/failure.ts';
import { ensureServiceAccount, giveAnchorToService, giveStateToService, shareConfigFolder } from './account.ts';
import { assertPlacesAreFree, copyInstallation, flushCopies, lockOldStore, writeDurably } from './copy-installation.ts';
import { rememberEarlierFolders } from './earlier-folders.ts';
import { carrySiteVariables, siteVariablesSet } from './environment.ts';
import { type InstalledService, serviceWithConfig } from './installed.ts';
import { createFileCarrier, secretReferencesIn } from './named-files.ts';
import { isInside, isSystemdRunning, SERVICE_NAME, servicePlaces } from './places.ts';
import { assertServiceCanRun, findProgramFiles, installCommand, sudoLine } from './program.ts';
import { retireOldInstallation } from './retire-originals.ts';
import { runSystemCommand } from './system-commands.ts';
import { unitText } from './unit-text.ts';

/** `bascule init --service` makes the bot of a config a systemd service. Typed again, it writes the unit anew. */

type Say = (text: string) => void;

export function assertSystemdRuns(): void {
  if (isSystemdRunning()) return;
  fail('bad-input', {
    what: 'The service was not installed',
    why: 'systemd does not run on this machine',
    next: 'leave out --service, and let Docker or your own supervisor run bascule start: see docs/docker.md',
  });
}

/** Throws Failed with the line that root needs. */
export function assertRootFor(file: string, options: readonly string[]): void {
  if (process.getuid?.() === 0) return;
  const secrets = secretReferencesIn(readFileSync(file, 'utf8'), 'env').filter((name) => process.env[name]);
  fail('forbidden', {
    what: 'The config is ready, but only root can install and start a service',
    why: 'this account is not root',
    next: sudoLine(['init', ...options, '--config', resolve(file)], [...siteVariablesSet(), ...secrets]),
  });
}

/** Installs and enables the service, without starting it. Throws Failed. */
export async function installService(file: string, say: Say): Promise<void> {
  const existing = serviceWithConfig(file);
  if (existing && !existing.isWrittenByInit) say(`${servicePlaces().unit} was written by hand, and stays as it is.`);
  else if (existing) refreshService(existing, say);
  else await moveToService(resolve(file), say);
  runSystemCommand('systemctl', 'daemon-reload');
  runSystemCommand('systemctl', 'enable', SERVICE_NAME);
}

async function moveToService(file: string, say: Say): Promise<void> {
  const places = servicePlaces();
  const old = { file, config: readConfig(file) };
  assertServiceCanRun(findProgramFiles());
  assertPlacesAreFree(old);
  const lock = lockOldStore(old);
  try {
    const carryFile = createFileCarrier(dirname(file), say);
    await copyInstallation(old, carryFile);
    const variables = carrySiteVariables(carryFile);
    rememberEarlierFolders([dirname(file)]);
    giveStateToService(ensureServiceAccount());
    const hasCommand = writeUnitAndRights();
    flushCopies();
    say(`Config and secrets are now in ${places.configFolder}, and the data of the bot in ${places.stateFolder}.`);
    deleteOriginals(say);
    say(`The program stays in ${findProgramFiles().folder}: keep that folder.`);
    if (variables.length > 0)
      say(`These variables went along, into ${envFileOf(places.config)}: ${variables.join(', ')}`);
    if (hasCommand) say('From any folder you can now type, for example: sudo bascule doctor');
  } finally {
    lock?.release();
  }
  if (Object.values(old.config.clusters).some(({ shell }) => shell?.agent !== undefined))
    say('The service may not reach your SSH agent. If so, write key: instead of agent: under shell:.');
}

function deleteOriginals(say: Say): void {
  const kept = retireOldInstallation();
  if (kept.length > 0)
    say(`The service has its own copies of these files. Delete those that nothing else needs: ${kept.join(', ')}`);
}

export function refreshService({ programFolders }: InstalledService, say: Say): void {
  assertServiceCanRun(findProgramFiles());
  deleteOriginals(say);
  rememberEarlierFolders(programFolders);
  carrySiteVariables(createFileCarrier(servicePlaces().configFolder, say));
  writeUnitAndRights();
}

/** Returns whether `bascule` is now a command in every folder. */
function writeUnitAndRights(): boolean {
  const places = servicePlaces();
  const account = ensureServiceAccount();
  shareConfigFolder(account);
  // It is read as the service will read it: without the variables of this shell.
  const config = readConfig(places.config, {});
  const anchor = config.audit.anchor.file;
  if (anchor !== undefined && !isInside(anchor, places.stateFolder)) giveAnchorToService(anchor, account);
  const program = findProgramFiles();
  mkdirSync(dirname(places.unit), { recursive: true });
  writeDurably(places.unit, unitText({ program, anchor, ports: listeningPortsOf(config) }), 0o644);
  return installCommand(program);
}

const listeningPortsOf = ({ health, hooks, slack }: Config): readonly number[] =>
  [health, hooks, slack?.listen].flatMap((listener) => listener?.port ?? []);
