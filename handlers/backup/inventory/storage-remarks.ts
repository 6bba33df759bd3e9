import { storagesOnRootDisk } from '../../../src/core/backups/on-root-disk.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { Backup, Guest } from '../../../src/core/cluster/cluster.ts';
import {
  nameOfStorageServer,
  readStorageServers,
  type StorageServer,
} from '../../../src/core/cluster/storage-servers.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { listAtMost } from '../../../src/core/text/format.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';

/** Says on a list of backups what their storages depend on. */

const MOST_NAMED = 5;

type Listed = Pick<Guest, 'vmid' | 'name' | 'node'>;
type Stored = Pick<Backup, 'vmid' | 'storage'>;

/** A server in the cluster takes no tick away, since its datastore may lie elsewhere. A storage on a root disk does. */
export async function withStorageRemarks(
  card: Card,
  guests: readonly Listed[],
  backups: readonly Stored[],
  { alerts, reader }: ReadContext,
): Promise<Card> {
  const [servers, open] = await Promise.all([
    attempt(() => readStorageServers(reader)),
    alerts.list({ cluster: reader.name, states: ['open'] }),
  ]);
  const moved = storagesOnRootDisk(open).filter(({ node }) => guests.some((guest) => guest.node === node));
  const warnings = moved.map(
    ({ node, storage }) => `${storage} has moved onto the root disk of ${node}. Mount its own disk again.`,
  );
  const remarks = (answerOf(servers) ?? []).flatMap((server) => describeServer(server, guests, backups));
  if (warnings.length + remarks.length === 0) return card;
  const lines = [...warnings, ...(card.lines ?? []), ...remarks];
  if (moved.length === 0) return { ...card, lines };
  return {
    ...card,
    lines,
    tone: 'warning',
    title: card.tone === 'warning' ? card.title : `Backup storage on the ROOT DISK: cluster ${reader.name}`,
  };
}

export function describeServer(server: StorageServer, guests: readonly Listed[], backups: readonly Stored[]): string[] {
  const there = new Set(backups.flatMap(({ storage, vmid }) => (storage === server.storage ? vmid : [])));
  const users = guests.filter(({ vmid }) => there.has(vmid));
  if (users.length === 0) return [];
  const lines = [
    `${nameOfStorageServer(server)} serves ${server.storage}. The backups there are unreadable while that is down.`,
  ];
  const elsewhere = new Set(backups.flatMap(({ storage, vmid }) => (storage === server.storage ? [] : vmid)));
  const neighbours = users.filter(({ node, vmid }) => node === server.node && !elsewhere.has(vmid));
  const names = listAtMost(
    neighbours.map(({ name, vmid }) => `${vmid} ${name}`),
    MOST_NAMED,
  );
  if (neighbours.length > 0) lines.push(`On the same node, and without a backup elsewhere: ${names}.`);
  return [lines.join(' ')];
}
