import { z } from 'zod';
import type { Observation } from '../core/news.ts';
import type { PbsConnection } from '../core/pbs.ts';
import type { HostBackup } from './detectors/systems/backups/memory.ts';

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

/** What proxmox-backup-client has saved on these servers, which Proxmox VE does not list. All or none: a part would look like missing backups. */
export async function hostBackups(
  servers: readonly PbsConnection[],
): Promise<Pick<Observation, 'status' | 'data' | 'error'>> {
  try {
    return { status: 200, data: (await Promise.all(servers.map(ofServer))).flat() };
  } catch (error) {
    if (!(error instanceof Unread)) throw error;
    return { status: 502, error: error.message };
  }
}

async function ofServer(server: PbsConnection): Promise<HostBackup[]> {
  const found: HostBackup[] = [];
  for (const { store } of await read(server, '/status/datastore-usage', datastores)) {
    const spaces = await read(server, `/admin/datastore/${store}/namespace`, namespaces);
    if (spaces.length > MOST_NAMESPACES)
      throw new Unread(`PBS ${server.name}: ${store} has more than ${MOST_NAMESPACES} namespaces`);
    for (const { ns } of spaces) {
      const where = `PBS ${server.name}, ${store}${ns && `/${ns}`}`;
      const path = `/admin/datastore/${store}/groups${ns && `?${new URLSearchParams({ ns })}`}`;
      // The manifest is written last: without it the backup has not finished.
      const whole = (await read(server, path, groups)).filter(
        (group) => group['backup-type'] === 'host' && group.files.includes('index.json.blob'),
      );
      for (const group of whole)
        found.push({ id: group['backup-id'], at: group['last-backup'], files: group.files, where });
    }
  }
  return found;
}

async function read<T>(server: PbsConnection, endpoint: string, schema: z.ZodType<T>): Promise<T> {
  const { data, error = 'its answer has a form that Bascule does not know' } = await server.read(endpoint);
  const answer = schema.safeParse(data);
  if (!answer.success) throw new Unread(`PBS ${server.name}: ${error}`);
  return answer.data;
}
