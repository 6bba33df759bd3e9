import { afterEach, expect, test } from 'vitest';
import { wantedAllowances } from '../../../src/config/wanted-allowances.ts';
import { openWorld, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';

/** Rules and dangers follow what a command does, whatever it is called. 103 is replicated and under HA. */

let world: World;
afterEach(() => world.close());

async function open(condition = '', config: WorldOptions['config'] = {}): Promise<World> {
  const rule = `@id("site.rule") forbid (principal is Person, action in Action::"changes", resource) when { ${condition} };`;
  const policy = { directory: site(condition ? { 'site.cedar': rule } : {}) };
  const cluster = { house: { units: [{ guests: [101], restart: ['nginx'] }] } };
  world = await openWorld({
    cluster,
    ssh: true,
    automations: [],
    simulator: { speed: 300 },
    config: { ...config, policy },
  });
  world.simulator.allowOnNodes(wantedAllowances(world.config, 'off'));
  const { storages } = world.simulator.world.state;
  storages.set('tank', { ...storages.get('local-zfs')!, id: 'tank' });
  return world;
}

async function expectForbidden(...lines: string[]) {
  for (const line of lines) {
    await world.alice.says(line);
    await world.alice.seesRefusalOf(line.split(' ', 2).join(' '), 'site.rule');
  }
}

const UNREPLICATED_DISK = 'disk add 103 disk:5 path:/srv/cache replicate:no';

test('one operator cannot end a failover with a disk, and still adds such a disk where there is no failover', async () => {
  const { oscar } = await open();
  await oscar.says(UNREPLICATED_DISK);
  await oscar.seesRequest('add a disk to CT 103', 'not replicated');
  expect(world.writes()).toEqual([]);
  await oscar.says('disk add 120 disk:5 path:/srv/cache replicate:no');
  await oscar.runsIt('add a disk to CT 120');
  await oscar.reads('Disk added: CT 120');
});

test('a rule about ha.remove holds for all that ends a failover, and lets one person save lost changes', async () => {
  const { oscar } = await open('action == Action::"ha.remove"');
  await expectForbidden(UNREPLICATED_DISK, 'replication remove 103-0', 'ha set 103 state:ignored');
  await oscar.says('replication disable 103-0');
  await oscar.runsIt('103-0');
  await world.becomes('done', 'replication disable');
});

test('a rule about effects holds for every command that has them, scripts too, and for no other', async () => {
  const file = `${site({ 'flush.sh': '#!/bin/sh\ntrue\n' })}/flush.sh`;
  const script = { file, summary: 'Flush the cache' };
  const scripts = {
    flush: { ...script, guests: [103], risk: 'disruptive' },
    wipe: { ...script, nodes: ['ovh1'], risk: 'destructive' },
  };
  const { oscar } = await open('context.effects.containsAny(["interrupts", "ends-backups"])', { scripts });
  await expectForbidden('service restart 101 nginx', 'ct reboot 101', 'disk move 103 tank', 'node drain ovh2');
  await expectForbidden('disk add 103 disk:5 path:/srv/cache backup:no', 'script flush 103', 'script wipe ovh1');
  await oscar.says('disk move 200 tank');
  await oscar.seesRequest('VM 200');
});

test.each(['context.effects.contains("ends-failover")', 'action == Action::"ha.remove"'])(
  'binding a guest to one node ends its failover, for the rule %s',
  async (condition) => {
    const { oscar } = await open(condition);
    await expectForbidden('ha set 103 nodes:ovh2 strict:yes');
    await oscar.says('ha set 103 failback:no');
    await oscar.seesRequest('change HA of CT 103');
  },
);

test('a cap is not passed with one disk after the other', async () => {
  const { oscar } = await open('context.diskGiB > 100');
  await oscar.says('disk add 120 disk:60 path:/srv/a');
  await oscar.runsIt('add a disk to CT 120');
  await oscar.reads('Disk added');
  await expectForbidden('disk add 120 disk:60 path:/srv/b', 'ct resize 120 volume:rootfs disk:60G');
});

test('disk remove tells the copied disk after a move from the newer one after the way back', async () => {
  const { alice, nina, oscar } = await open();
  await oscar.says('disk move 110 tank');
  await nina.clicks('Approve', 'move rootfs of CT 110');
  await oscar.reads('Disk moved');
  await alice.says('disk remove 110');
  expect(await alice.reads('unused disk local-zfs:', 'Copied to tank')).not.toMatch(/only copy|no copy/);
  await oscar.says('disk attach 110 instead:rootfs');
  await nina.clicks('Approve', 'in place of its rootfs');
  await oscar.reads('Disk attached');
  await alice.says('disk remove 110');
  await alice.reads('unused disk tank:', 'was in use until', 'only copy');
});
