import { expect, test } from 'vitest';
import { addCeph, cephOf, setCephDisk, setCephFlag } from '../../../adapters/simulator/systems/ceph.ts';
import { setExternalCeph } from '../../../adapters/simulator/systems/external-ceph.ts';
import { cephNooutEnd } from '../../../handlers/schedules/ceph-noout.ts';
import { OPS, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

let world: World;

const HOUR = 3_600_000;
const isSet = () => cephOf(world.simulator.world).flags.has('noout');
const cards = (words: string) => world.oscar.sees().filter((text) => text.split('\n')[0]!.includes(words));

async function open(options: WorldOptions = { ssh: true }): Promise<void> {
  world = await openTestWorld({ automations: [cephNooutEnd], cluster: { alerts: [{ slack: OPS }] }, ...options });
  addCeph(world.simulator.world);
}

async function goesOn(minutes: number): Promise<void> {
  for (let passed = 0; passed < minutes; passed += 1) {
    world.clock.passes(60_000);
    world.tasks.passes(60_000);
    world.simulator.haRound();
    await world.polls();
    await world.bot.incidents.tick();
  }
  await world.settled();
}

async function setsNoout(): Promise<void> {
  await world.oscar.says('ceph noout for:1h reason:new RAM');
  await world.oscar.runsIt('noout for 1 h');
  await world.becomes('done', 'ceph noout');
  expect(isSet()).toBe(true);
}

async function later(ms: number): Promise<void> {
  world.clock.passes(ms);
  await world.runs('ceph-noout');
}

test('a full disk is posted once with what it means, and resolved when there is space again', async () => {
  await open({ watch: true, simulator: { speed: 1 } });
  await goesOn(3);
  setCephDisk(world.simulator.world, 'full');
  await goesOn(3);
  await world.oscar.reads('Ceph: disk FULL, writes stop', 'Guests hang', 'osd.5 on ovh3');
  expect(cards('disk FULL')).toHaveLength(1);
  setCephDisk(world.simulator.world, 'ok');
  await goesOn(6);
  await world.oscar.reads('Resolved', 'Ceph reads and writes all data again');
});

test('an external Ceph beside the own one is found by its storage, and its dead disk is posted and resolved', async () => {
  await open({ ssh: true, watch: true, simulator: { speed: 1 } });
  await goesOn(1);
  setExternalCeph(world.simulator.world, 'disk down');
  await goesOn(4);
  await world.oscar.reads('External Ceph “rented”: 1 of 6 disks DOWN', 'osd.5 on ceph3');
  setExternalCeph(world.simulator.world, 'ok');
  await goesOn(6);
  await world.oscar.reads('Resolved', 'External Ceph “rented” is OK again');
});

test('an incident that was open at an upgrade keeps its card, and is resolved there', async () => {
  await open({ watch: true, simulator: { speed: 1 } });
  await goesOn(3);
  setCephDisk(world.simulator.world, 'down');
  await goesOn(8);
  const { parts } = world.bot.poller.memory('off')!;
  delete parts['system Ceph'];
  parts['ceph'] = { told: 'HEALTH_WARN true OSD_DOWN PG_DEGRADED' };
  await goesOn(3);
  expect(cards('1 of 6 disks DOWN')).toHaveLength(1);
  setCephDisk(world.simulator.world, 'ok');
  await goesOn(6);
  await world.oscar.reads('Resolved', 'Ceph is OK again');
});

test('noout is set through a node, and unset at its end by a bot that was restarted meanwhile', async () => {
  await open();
  await setsNoout();
  await later(HOUR / 2);
  expect(isSet()).toBe(true);
  await world.restart();
  await later(HOUR);
  expect(await world.becomes('done', 'ceph unset')).toMatchObject({ requester: 'automation:ceph-noout' });
  expect(isSet()).toBe(false);
  expect(world.writes()).toEqual([]);
});

test('with a disk still down it asks once; people extend it, and it ends when the disk is back', async () => {
  await open();
  await setsNoout();
  setCephDisk(world.simulator.world, 'down');
  await later(2 * HOUR);
  await later(HOUR);
  await world.oscar.reads('NOT unset', '1 disk still down');
  expect(cards('NOT unset')).toHaveLength(1);
  await world.oscar.clicks('Keep for 2 h', 'NOT unset');
  await world.oscar.runsIt('noout for 2 h');
  await world.oscar.reads('Ceph noout extended');
  await later(3 * HOUR);
  expect(isSet()).toBe(true);
  setCephDisk(world.simulator.world, 'ok');
  await later(120_000);
  await world.oscar.reads('Ceph noout has ended');
  expect(isSet()).toBe(false);
});

test('noout that was set by hand is left to people, who read what unsetting it starts', async () => {
  await open();
  setCephFlag(world.simulator.world, 'noout', true);
  await later(HOUR);
  setCephDisk(world.simulator.world, 'down');
  await world.oscar.says('ceph unset');
  await world.nina.reads('nset Ceph noout', 'guests can be slow for hours');
  expect(isSet()).toBe(true);
  await world.nina.clicks('Approve');
  await world.becomes('done', 'ceph unset');
  expect(isSet()).toBe(false);
});

test('without SSH access it says what to type, unless the token may do it', async () => {
  await open({});
  await world.oscar.says('ceph noout 2h');
  await world.oscar.reads('ceph noout NOT POSSIBLE here', 'ceph osd set noout');
  const { acl } = world.simulator.world.state;
  acl.push(...acl.filter(({ path }) => path === '/').map((entry) => ({ ...entry, role: 'Administrator' })));
  await world.restart();
  await setsNoout();
  expect(world.writes()).toEqual(['PUT /cluster/ceph/flags/noout']);
});

test('where the flag cannot be set, its end is undone too', async () => {
  await open();
  const failure = { kind: 'refused', what: 'noout was not changed', why: 'pvesh said: no', next: 'check it' };
  world.simulator.faults.onSsh({ verb: 'ceph.noout', mode: 'run', times: 9 }, { kind: 'fail', failure });
  await world.oscar.says('ceph noout 1h');
  await world.oscar.runsIt('noout for 1 h');
  await world.oscar.reads('FAILED, undone: set Ceph noout');
  expect(await world.store.keptRecords('ceph-noout')).toEqual([]);
});

test('a disk that was full before monitoring started is posted, and so is a Ceph that stops answering', async () => {
  await open({ watch: true, simulator: { speed: 1 } });
  setCephDisk(world.simulator.world, 'full');
  await goesOn(3);
  await world.oscar.reads('disk FULL');
  world.simulator.faults.onRequest(
    { path: /\/ceph\//, times: 99 },
    { kind: 'answer', status: 500, reason: 'got timeout' },
  );
  await goesOn(3);
  await world.oscar.reads('Ceph does NOT ANSWER', 'got timeout');
});
