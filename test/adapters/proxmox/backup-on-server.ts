import { posix } from 'node:path';
import { expect } from 'vitest';
import { ProxmoxReader } from '../../../adapters/proxmox/reader.ts';
import { connect, pinned, replay } from '../../support/fakes/proxmox-connection.ts';
import { type Behaviour, json, refusal } from '../../support/fakes/proxmox-recordings.ts';

export const VOLID = 'pbs:backup/ct/103/2026-11-12T01:00:01Z';
const clock = { now: () => 0, wait: async () => {} };
export const entry = (path: string, type: string, more = {}) => ({
  filepath: Buffer.from(path).toString('base64'),
  type,
  text: path,
  leaf: type === 'd' ? 0 : 1,
  ...more,
});
export const archives = (...names: string[]) => json({ data: names.map((name) => entry(`/${name}`, 'v')) });
const resources = json({
  data: [
    { type: 'node', node: 'ovh2', status: 'online' },
    { type: 'lxc', vmid: 103, node: 'ovh2', name: 'robotoff', status: 'running' },
  ],
});

/** A view of a server that answers file-restore calls by the path they ask for, decoded. */
export async function viewOf(answer: (path: string, tool: string, volid: string) => Behaviour) {
  const server = await replay(({ path }) => {
    const url = new URL(path, 'https://x');
    if (url.pathname.endsWith('/resources')) return resources;
    if (url.pathname.endsWith('/permissions')) return refusal(500, 'not recorded');
    const filepath = url.searchParams.get('filepath')!;
    const volid = url.searchParams.get('volume')!;
    expect(posix.dirname(volid)).toBe(posix.dirname(VOLID));
    expect(url.pathname).toMatch(/^\/api2\/json\/nodes\/ovh2\/storage\/pbs\/file-restore\/(list|download)$/);
    const asked = filepath === '/' ? '/' : Buffer.from(filepath, 'base64').toString();
    return answer(asked, url.pathname.split('/').at(-1)!, volid);
  });
  return { server, view: new ProxmoxReader(connect([server], pinned(server)), clock) };
}
