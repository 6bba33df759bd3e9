import { expect, test } from 'vitest';
import { backupServerStorage, HOST, openSpareWorld, type SpareWorld } from '../../../support/fakes/spare-world.ts';

async function backUp(world: SpareWorld, cluster: string): Promise<string | undefined> {
  const { nodes, backups } = world.fleet.cluster(cluster);
  const params = { vmid: 101, storage: 'pbs', 'notes-template': '{{guestname}}' };
  await world.asRoot(cluster, 'POST', `/nodes/${nodes[0]}/vzdump`, params);
  await world.passes(1);
  return backups.of(101).at(-1)?.volid;
}

test('going home names the spare’s newer backup, and a free number passes over the stale twin’s', async () => {
  const world = await openSpareWorld();
  const ofLastNight = world.prod.backups.of(101).at(-1)?.volid;
  await world.dies('prod');
  await world.restoresInProxmox('spare', 101);
  world.writeNote('spare', 101, 'afternoon');
  await world.passes(1);
  const ofSpare = await backUp(world, 'spare');
  await world.boots('prod');
  for (const cluster of ['prod', 'spare']) await world.power(cluster, 101, 'shutdown');

  const copy = await world.types('restore 101 cluster:prod');
  expect(copy.request?.plan.intent, copy.text).toMatchObject({ backup: ofLastNight });
  expect(copy.text).toMatch(/A newer backup is skipped.*the copy of this guest in another cluster has made it/s);
  const instead = await world.presses('Restore the newer backup instead');
  expect(instead.request?.plan.intent, instead.text).toMatchObject({ backup: ofSpare });

  const ofStale = await backUp(world, 'prod');
  await world.asRoot('prod', 'DELETE', '/nodes/virt1/lxc/101');
  await world.passes(2);
  const home = await world.types('restore 101 overwrite:yes start:yes cluster:prod');
  expect(home.text).toContain(
    `it is of a stale copy of this guest, and lacks the work of the other copy. To take it, add from:${ofStale}`,
  );
  await world.carriesOut(home);
  expect(world.readNote('prod', 101)).toBe('afternoon');
});

test('a backup that a spare has made before the bot came is named, and taken under a free number', async () => {
  const world = await openSpareWorld({
    before: async (site) => {
      await site.restoresInProxmox('spare', 101);
      site.writeNote('spare', 101, 'afternoon');
      await site.asRoot('spare', 'POST', '/nodes/virt2/vzdump', {
        vmid: 101,
        storage: 'pbs',
        'notes-template': 'spare',
      });
      await site.power('spare', 101, 'shutdown');
      await site.power('prod', 101, 'stop');
    },
  });
  const wayToTakeIt = `To take it, add from:${world.spare.backups.of(101).at(-1)?.volid}`;
  expect((await world.types('restore 101 cluster:prod')).text).toContain(wayToTakeIt);

  await world.asRoot('prod', 'DELETE', '/nodes/virt1/lxc/101');
  await world.passes(2);
  await world.carriesOut('restore 101 overwrite:yes cluster:prod');
  expect(world.readNote('prod', 101)).toBe('afternoon');
});

test('a spare lists the backups of guests that run elsewhere, and proves one by a boot', async () => {
  const world = await openSpareWorld();

  for (const line of ['backup list cluster:spare', 'backup list 101 cluster:spare']) {
    const { text } = await world.types(line);
    expect(text).toContain('To prove that a backup boots here');
    expect(text).not.toMatch(/none usable|restore/);
  }
  const heard = await world.hears(async () => {
    const { text } = await world.carriesOut('backup test 101 cluster:spare');
    expect(text).toContain('Backup test PASSED: CT 101 wiki');
    await world.passes(3);
  });

  expect(heard.pages).toEqual([]);
  expect(world.spare.effects.all.map(({ kind }) => kind)).toContain('start');
  expect([...world.spare.world.state.guests.keys()]).toEqual([]);
});

test('a spare without the key of the backups says so', async () => {
  const prod = { ...HOST, backups: [backupServerStorage('pbs', { 'encryption-key': 'aa:bb' })] };
  const world = await openSpareWorld({ sites: { prod } });

  for (const line of ['backup list', 'restore 101 overwrite:yes', 'restore wiki', 'backup test 101'])
    expect((await world.types(`${line} cluster:spare`)).text).toContain('has encrypted backups, but not their key');
});
