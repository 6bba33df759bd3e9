import { toMs } from '../../../src/core/basics/time-units.ts';
import type { BackupStorage } from '../../../src/core/cluster/cluster.ts';
import { nameOfStorageServer } from '../../../src/core/cluster/storage-servers.ts';
import { formatDateAndTime } from '../../../src/core/text/format.ts';
import { maskSecrets } from '../../../src/core/text/mask-secrets.ts';
import { inSlices } from '../../../src/core/waiting/slices.ts';
import { backupCaveats } from '../../backup/inventory/known-backups.ts';
import { bindMountWarning } from '../../cards/bind-mounts.ts';
import type { RecoveryGuest, RecoveryState } from '../forecast/cluster-state.ts';
import { code, type DocumentBlock, type DocumentText, strong } from './document.ts';

/** This section says where the backups are, what it takes to read them, and which is the newest of each guest. */
export async function backupsSection(state: RecoveryState): Promise<readonly DocumentBlock[]> {
  const { places, placesUnread, members } = state;
  const blocks: DocumentBlock[] = [{ heading: 'Backups', level: 2, sheet: true }];
  if (placesUnread) blocks.push({ text: [strong('Where they are could not be read:'), ' ', placesUnread] });
  if (places.length > 0) blocks.push({ items: places.map(placeText) });
  else blocks.push({ text: [strong('No storage for backups was found'), ' that the bot may see.'] });
  return [
    ...blocks,
    ...servedStorageLines(state).map((text) => ({ text })),
    ...encryptionKeyBlocks(places),
    ...noNodeLeftBlocks(places),
    { heading: 'Newest backups when this was written', level: 3 },
    {
      columns: ['Guest', 'Newest backup'],
      rows: await inSlices(members, (slice) => slice.map((member) => newestBackupRow(member, state.zone))),
    },
    ...mixedBackupBlocks(members),
    ...members.flatMap(({ detail }) =>
      bindMountWarning(detail, 'recovery').map((line) => ({
        text: [strong(`${detail.vmid} ${detail.name}`), ` ${line}`],
      })),
    ),
  ];
}

/** The datastore may lie elsewhere, so this speaks of no loss. */
export const servedStorageLines = ({ places, servers }: RecoveryState): readonly string[] =>
  servers
    .filter(({ storage }) => places.some(({ id }) => id === storage))
    .map(
      (server) =>
        `${nameOfStorageServer(server)} serves ${server.storage}: its backups are unreadable while that is down.`,
    );

function newestBackupRow(member: RecoveryGuest, zone: string): readonly DocumentText[] {
  const { detail, backup, localBackups = [], isBackupUnknown } = member;
  const texts = [...(backup ? [backup] : []), ...localBackups].map((one) => {
    const { at, storage, attachedTo, isFromLog, missingMounts = [] } = one;
    const place = attachedTo ? `${storage}, attached to ${attachedTo}` : storage;
    const caveats = [...missingMounts.map((key) => `without ${key}`), ...backupCaveats(one, isFromLog)];
    return [`${formatDateAndTime(toMs(at), zone)} in ${place}`, ...caveats].join(', ');
  });
  return [`${detail.vmid} ${detail.name}`, texts.join('; ') || [strong(isBackupUnknown ? 'unknown' : 'none found')]];
}

/** Whoever has this page restores in Proxmox, which lists the backups of both guests together. */
function mixedBackupBlocks(members: readonly RecoveryGuest[]): readonly DocumentBlock[] {
  const names = members
    .filter(({ hasMixedBackups }) => hasMixedBackups)
    .map(({ detail }) => `${detail.vmid} ${detail.name}`);
  if (names.length === 0) return [];
  return [
    {
      text: [
        strong(`Backups under these numbers may belong to another cluster's guests: ${names.join(', ')}.`),
        ' Before you restore one in Proxmox, check its notes and Show Configuration.',
      ],
    },
  ];
}

function placeText({ id, type, settings, shared }: BackupStorage): DocumentText {
  const { server, export: path, share, datastore, path: folder } = settings;
  const location = datastore === undefined ? (path ?? share ?? folder) : `datastore ${datastore}`;
  const where = [server && `on ${server}`, location].filter(Boolean).join(', ');
  let text = type;
  if (where) text += ` ${where}`;
  if (!shared)
    text +=
      '. It is attached to its host, and may be lost with it. If the disk survives, mount it on a working Proxmox VE and add it as a Directory storage for backups';
  return [strong(id), `: ${text}.`];
}

function encryptionKeyBlocks(places: readonly BackupStorage[]): readonly DocumentBlock[] {
  return places
    .filter(({ encrypted }) => encrypted)
    .map(({ id }) => ({
      text: [
        strong(`The backups in ${id} are encrypted. Without their key nobody can read them.`),
        ' Proxmox VE keeps it in ',
        code(`/etc/pve/priv/storage/${id}.enc`),
        '. Keep a copy of that file outside the cluster, now.',
      ],
    }));
}

/** These lines add the same storages to a new Proxmox VE, for the day on which no node is left. */
function noNodeLeftBlocks(places: readonly BackupStorage[]): readonly DocumentBlock[] {
  const remote = places.filter(({ settings }) => settings['server'] !== undefined);
  if (remote.length === 0) return [];
  return [
    { heading: 'If no node is left', level: 3 },
    {
      text: 'Install Proxmox VE on any machine and type this there. Then its page lists the backups and restores them.',
    },
    { lines: remote.map(addStorageCommand) },
  ];
}

export function addStorageCommand({ id, type, settings, encrypted }: BackupStorage): string {
  const words = [`pvesm add ${type} ${id} --content backup`];
  for (const [key, value] of Object.entries(settings)) {
    if (key !== 'path') words.push(`--${key} ${quoteForShell(key === 'options' ? maskSecrets(value) : value)}`);
  }
  if (type === 'pbs' || type === 'cifs') words.push('--password');
  if (encrypted) words.push(`--encryption-key ${id}.enc`);
  return words.join(' ');
}

const quoteForShell = (text: string): string =>
  /^[\w./:@+=,-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
