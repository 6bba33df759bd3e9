import { expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { connect, pinned, read, replay, write } from '../../support/fakes/proxmox-connection.ts';
import { json } from '../../support/fakes/proxmox-recordings.ts';

const SNAPSHOTS = '/nodes/pve/lxc/100/snapshot';
const rows = (count: number) => Array(count).fill(0);
const nested = (levels: number): unknown => JSON.parse(`${'['.repeat(levels)}${']'.repeat(levels)}`);

async function clientThatGets(data: unknown) {
  const server = await replay(() => json({ data }));
  return connect([server], pinned(server));
}

test.each<[string, string, () => unknown]>([
  ['5,000 entries', SNAPSHOTS, () => rows(5001)],
  ['50,000 entries', '/cluster/resources', () => rows(50_001)],
  ['250,000 entries', '/nodes/pve/storage/pbs/content', () => rows(250_001)],
  ['5,000,000 values', '/version', () => ({ values: rows(5_000_001) })],
  ['100 levels', '/version', () => nested(100)],
  ['64 MiB', '/version', () => 'x'.repeat(2 ** 26)],
])('an answer beyond the limit of %s is refused with that limit', async (limit, path, data) => {
  const client = await clientThatGets(data());
  expect((await failureOf(client.get({ ...read, path }))).why).toContain(`the limit of ${limit}`);
});

test.each<[string, unknown]>([
  ['5,000 snapshots', rows(5000)],
  ['100 levels', nested(99)],
  ['brackets and quotes inside a text', `\\"${'['.repeat(200)}`],
])('an answer with %s is read', async (_, data) => {
  const client = await clientThatGets(data);
  expect((await client.get({ ...read, path: SNAPSHOTS })).data).toEqual(data);
});

test('a change whose answer is refused is in doubt', async () => {
  const client = await clientThatGets(nested(200));
  expect(await failureOf(client.send(write))).toMatchObject({ kind: 'in-doubt', sent: 'unknown' });
});
