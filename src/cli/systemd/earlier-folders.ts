import { existsSync, readFileSync } from 'node:fs';
import { writeDurably } from './copy-installation.ts';
import { servicePlaces } from './places.ts';

/** The service remembers where its config and its program were before, so that old programs and node scripts are found. */

export function readEarlierFolders(): readonly string[] {
  const { earlierFolders } = servicePlaces();
  if (!existsSync(earlierFolders)) return [];
  return readFileSync(earlierFolders, 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('/'));
}

export function rememberEarlierFolders(folders: readonly string[]): void {
  const all = new Set([...readEarlierFolders(), ...folders]);
  const lines = ['# Bascule looks in these folders for the programs and node scripts of earlier set-ups.', ...all];
  writeDurably(servicePlaces().earlierFolders, `${lines.join('\n')}\n`, 0o640);
}
