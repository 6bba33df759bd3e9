import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fail } from '../../core/failure.ts';
import { SERVICE_NAME, servicePlaces } from './places.ts';

/**
 * A link among the store and the keys is a sign that the bot was taken over. Where root cannot work on them as the bot's
 * account, it could also have root create or change any file of the machine. Throws Failed if there is such a link.
 */
export function assertNoPlantedLinks(): void {
  if (process.getuid?.() !== 0) return;
  const [link] = foreignLinksIn(servicePlaces().stateFolder);
  if (link === undefined) return;
  fail('forbidden', {
    what: 'Nothing was done',
    why: `${link} is a link that does not belong to root. Bascule makes none, so the bot may have been taken over`,
    next: `if you made it yourself, give it to root with chown -h. If not: sudo systemctl stop ${SERVICE_NAME}, and look where it leads`,
  });
}

function foreignLinksIn(folder: string): readonly string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder).flatMap((name) => {
    const path = join(folder, name);
    // A running bot removes files while this looks.
    const stat = lstatSync(path, { throwIfNoEntry: false });
    if (stat?.isDirectory()) return foreignLinksIn(path);
    return stat?.isSymbolicLink() && stat.uid !== 0 ? [path] : [];
  });
}
