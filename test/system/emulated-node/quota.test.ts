import { beforeAll, expect, test } from 'vitest';
import { type Container, container } from './container.ts';
import { machine, refusal } from './machine.ts';
import { record } from './record.ts';
import { MIB } from './zfs.ts';

const DATA = 'tank/subvol-310-disk-0';
let ct: Container;

beforeAll(async () => {
  ct = await container(310, { mounts: ['tank:subvol-310-disk-0,mp=/srv/data'] });
  await machine.sh(`head -c 20M /dev/urandom > /${DATA}/export; zpool sync`);
  await ct.start();
});

/** MiB of the root disk and of mp0. */
async function quotas(): Promise<number[]> {
  const lines = await machine.sh(`zfs get -Hp -o value refquota ${ct.dataset} ${DATA}`);
  return lines
    .trim()
    .split('\n')
    .map((bytes) => Number(bytes) / MIB);
}

test('a disk is not made so small that the container could soon write no more', async () => {
  expect(await record('quota/too-small', 'ct.quota', { vmid: 310, disk: 'mp0', mib: 270 })).toMatchObject({
    error: { kind: 'refused', why: 'it uses 21 MiB, so it needs at least 277 MiB' },
  });
  expect(await quotas()).toEqual([1024, 1024]);
});

test('neither a dry run nor a request for another container changes a quota', async () => {
  const args = { vmid: 310, disk: 'mp0', mib: 512 };
  expect(JSON.stringify(await machine.ask('ct.quota', args, { mode: 'dry-run' }))).toContain(DATA);
  expect(await refusal(machine.ask('ct.quota', { ...args, mac: 'BC:24:11:FF:FF:FF' }))).toMatchObject({
    kind: 'changed',
  });
  expect(await quotas()).toEqual([1024, 1024]);
});

test('of two volumes of one name the named one shrinks, and the running container sees it', async () => {
  const args = { vmid: 310, disk: 'mp0', mib: 512, mac: ct.mac };
  expect(await record('quota/two-pools', 'ct.quota', args)).toMatchObject({ result: { changed: true } });
  expect(await quotas()).toEqual([1024, 512]);
  expect(await ct.sh('df -m --output=size /srv/data')).toMatch(/\b512\n/);
  expect(await machine.ask('ct.quota', args, { mode: 'probe' })).toMatchObject({ state: 'already' });
});
