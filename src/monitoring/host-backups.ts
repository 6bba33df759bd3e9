import { z } from 'zod';
import type { Observation } from '../core/news.ts';
import type { PbsConnection } from '../core/pbs.ts';
import type { HostBackup, UnreadPlace } from './detectors/systems/backups/memory.ts';

const datastores = z.array(z.object({ store: z.string().regex(/^\w[\w.-]*$/) }));
const namespaces = z.array(z.object({ ns: z.string() }));
const groups = z.array(
  z.object({
    'backup-type': z.string(),
    'backup-id': z.string(),
    'last-backup': z.number(),
    files: z.array(z.string()),
  }),
);

/** Of one datastore; each costs a request. */
const MOST_NAMESPACES = 200;

class Unread extends Error {}

type Found = HostBackup | UnreadPlace;

/**
 * What proxmox-backup-client has saved on these servers, which Proxmox VE does not list. A server or a datastore that
 * cannot be read has a row that says so, since a part alone would look like missing backups.
 */
export async function hostBackups(
  servers: readonly PbsConnection[],
): Promise<Pick<Observation, 'status' | 'data' | 'error'>> {
  const found = (await Promise.all(servers.map((server) => orUnread(`PBS ${server.name}`, ofServer(server))))).flat();
  const unread = found.flatMap((one) => ('unread' in one ? [one.unread] : []));
  if (unread.length > 0 && unread.length === found.length) return { status: 502, error: unread.join('; ') };
  return { status: 200, data: found };
}

function orUnread(place: string, reading: Promise<Found[]>): Promise<Found[]> {
  return reading.catch((error: unknown) => {
    if (!(error instanceof Unread)) throw error;
    return [{ unread: `${place}: ${error.message}` }];
  });
}

async function ofServer(server: PbsConnection): Promise<Found[]> {
  const found: Found[] = [];
  for (const { store } of await read(server, '/status/datastore-usage', datastores))
    found.push(...(await orUnread(`PBS ${server.name}, ${store}`, ofDatastore(server, store))));
  return found;
}

async function ofDatastore(server: PbsConnection, store: string): Promise<HostBackup[]> {
  const found: HostBackup[] = [];
  const spaces = await read(server, `/admin/datastore/${store}/namespace`, namespaces);
  if (spaces.length > MOST_NAMESPACES) throw new Unread(`it has more than ${MOST_NAMESPACES} namespaces`);
  for (const { ns } of spaces) {
    const where = `PBS ${server.name}, ${store}${ns && `/${ns}`}`;
    const path = `/admin/datastore/${store}/groups${ns && `?${new URLSearchParams({ ns }).toString()}`}`;
    // The manifest is written last: without it the backup has not finished.
    const whole = (await read(server, path, groups)).filter(
      (group) => group['backup-type'] === 'host' && group.files.includes('index.json.blob'),
    );
    for (const group of whole)
      found.push({ id: group['backup-id'], at: group['last-backup'], files: group.files, where });
  }
  return found;
}

async function read<T>(server: PbsConnection, endpoint: string, schema: z.ZodType<T>): Promise<T> {
  const { data, error = 'its answer has a form that Bascule does not know' } = await server.read(endpoint);
  const answer = schema.safeParse(data);
  if (!answer.success) throw new Unread(error);
  return answer.data;
}
