import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import type { FilePath, FileVersion } from '../../../src/core/node-program/nodes.ts';
import { listFirstNames } from '../../../src/core/text/format.ts';
import { displayPath } from '../../guest/file-paths.ts';
import { hasNameOfDatabase, mayBeDatabase, withSuffix } from '../restore/database-log.ts';
import { restoreOffers, versionOptions } from '../restore/offers.ts';
import type { FoundVersions } from './find.ts';
import type { Row } from './version.ts';

/**
 * All changes of a SQLite database may be in its write-ahead log, so a version that equals the current file may hold
 * other data. The logs of the guest's own snapshots are compared with one call. No backup is opened for this.
 */
export async function describeDatabaseLogs(
  { guest, obstacle }: FoundVersions,
  path: FilePath,
  labelled: readonly Row[],
  { nodes, mayRun }: ReadContext,
): Promise<{ readonly lines: readonly CardText[]; readonly offers: readonly CommandOffer[] }> {
  const alike = labelled.flatMap(([version, label]) =>
    label === 'current' && version.source !== 'live' ? version : [],
  );
  if (!alike.some(({ type, size }) => size && mayBeDatabase(path, { type, size }))) return { lines: [], offers: [] };

  const logPath = withSuffix(path, '-wal');
  const logs = (await unlessFailed(() => nodes.versions(guest.node, guest.vmid, logPath)))?.versions ?? [];
  const logIn = (from: string) => logs.find((log) => log.from === from && log.size > 0);
  const others = alike.filter(({ source, from }) => source === 'snapshot' && differs(logIn(from), logIn('live')));
  const [newest] = others.filter(({ from }) => logIn(from));
  const log = `SQLite's log ${displayPath(logPath)}`;
  if (others.length > 0) {
    const names = listFirstNames(
      others.map(({ name }) => name),
      3,
    );
    const mayRestore = newest && !obstacle && mayRun('file restore');
    return {
      lines: [`The file is the same in ${names}, but ${log} is not, so the database holds other data there.`],
      offers: mayRestore ? restoreOffers(versionOptions(guest, path, newest.name), false, newest.name).slice(0, 1) : [],
    };
  }
  const mayHaveLog = hasNameOfDatabase(path) || logs.length > 0;
  return { lines: mayHaveLog ? [`A version that looks unchanged may hold other data in ${log}.`] : [], offers: [] };
}

const differs = (saved: FileVersion | undefined, live: FileVersion | undefined): boolean =>
  saved?.sha256 && live?.sha256 ? saved.sha256 !== live.sha256 : saved?.identity !== live?.identity;
