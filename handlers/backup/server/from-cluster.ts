import { type BackupRoom, countVerifications } from '../../../src/core/backups/backup-server-report.ts';
import type { BackupStorage } from '../../../src/core/backups/backups.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { readKnownBackups } from '../inventory/known-backups.ts';
import { type CardScene, describeRoom, describeShare, type ServerPart } from './words.ts';

/** Proxmox VE knows the room of a storage on a Backup Server, and which backups there were verified, but no job. */
export async function describeStorageOnServer(
  { id, settings }: BackupStorage,
  scene: CardScene,
  context: ReadContext,
): Promise<ServerPart> {
  const heading = `Storage ${id} (datastore ${settings['datastore'] ?? 'unknown'} on ${settings['server'] ?? 'its server'})`;
  const part = { name: `storage ${id}`, rows: [], hasUnknown: true };
  const measured = context.backupServerFacts?.(context.reader.name)?.storages[id];
  const active = await findActiveStorage(id, context);
  if (!active) {
    const before = measured ? ` It was ${describeRoom(measured, scene)}.` : '';
    return { ...part, lines: [`${heading}: UNKNOWN, since no node reaches it.${before}`], problems: 0 };
  }
  const { node, free, total } = active;
  const room: BackupRoom | undefined =
    total && free !== undefined ? { ...measured, at: scene.now, used: total - free, total } : measured;
  const known = answerOf(await attempt(() => readKnownBackups(context.reader, node, id)));
  // The other sources of backups know no verification.
  const backups = known?.source === 'storage' ? known.backups : undefined;
  const counts =
    backups && countVerifications(backups.map(({ verified, verifiedAt }) => ({ state: verified, at: verifiedAt })));
  const lines = [
    `${heading}: ${room ? describeRoom(room, scene) : 'room UNKNOWN'}.`,
    counts
      ? describeShare({ ...counts, at: scene.now, isPartial: true }, scene)
      : 'Its verified backups are UNKNOWN: Proxmox VE does not list them to the bot.',
  ];
  return { ...part, lines, problems: room?.isShort || counts?.failed ? 1 : 0 };
}

/** One node is enough, so the next is asked only if the storage does not work there. */
async function findActiveStorage(id: string, { reader }: ReadContext) {
  for (const { name } of (await reader.nodes()).filter(({ online }) => online)) {
    const storage = answerOf(await attempt(() => reader.storages(name)))?.find((one) => one.id === id);
    if (storage?.active) return { ...storage, node: name };
  }
  return undefined;
}
