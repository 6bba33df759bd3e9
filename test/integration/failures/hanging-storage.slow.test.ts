import { expect, test } from 'vitest';
import { REAL_PROGRAM_START_MS } from '../../../adapters/simulator/cluster/faults.ts';
import { APPROVAL_NEEDED } from '../../../src/core/text/common-words.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** The NAS `backups` hangs, and Proxmox still lists it as available. The Backup Server `pbs` is healthy. */

let world: World;

async function open(content: readonly string[] = ['backup'], options: WorldOptions = {}): Promise<void> {
  world = await openTestWorld({
    ssh: true,
    automations: [],
    simulator: { speed: 0, pbs: true, past: true },
    ...options,
  });
  world.simulator.faults.programStartMs = REAL_PROGRAM_START_MS;
  world.simulator.world.state.storages.get('backups')!.content = [...content];
  world.simulator.switchStorage('backups', false, 'hang');
}

const EVERYTHING = ['backup', 'images', 'rootdir', 'iso', 'vztmpl'];

async function answer(line: string, ...parts: string[]): Promise<string> {
  await world.oscar.says(line);
  return world.oscar.reads(...parts);
}

const askedOfNas = () =>
  world.simulator.requests.filter(({ path }) => /^\/nodes\/.*\/storage(\/backups\/|$)/.test(path));

test('a command that does not need the storage asks nothing that activates it', async () => {
  await open(EVERYTHING);
  const before = askedOfNas().length;
  await answer('node show ovh1', 'Node ovh1 is up', 'local-zfs');
  await answer('start 115', 'Confirmation needed', 'matomo');
  await answer('disk list 120', 'staging', 'rootfs');
  expect(askedOfNas().slice(before)).toEqual([]);
});

test('cards come with what the other storages hold, and name the one that was not read', async () => {
  await open(EVERYTHING);
  const nas = world.simulator.world.state.storages.get('backups')!;
  nas.used = 0.97 * nas.total;
  const [shown, list] = await Promise.all([
    answer('show 103', 'nutrition', 'ago on pbs', 'backups could not be read'),
    answer('backup list', 'Not read', 'backups: '),
    answer('file versions 103 /etc/hosts', 'of /etc/hosts', 'pbs:', 'backups on backups'),
    answer('ct create hostname:fresh node:ovh1', APPROVAL_NEEDED, 'fresh', 'Not readable: storage backups'),
    world.alice.says('ct destroy 115'),
    world.alice.reads('matomo', 'Whether there is a recent backup is unknown: backups could not be read'),
    answer('ct migrate 120 ovh3', APPROVAL_NEEDED, 'staging'),
    answer('storage space', '% full: backups', 'local-zfs on ovh1'),
  ]);
  expect(shown + list).not.toMatch(/overdue|none found/i);
});

test('a restore takes a backup of another storage, and its approval holds when the storage answers again', async () => {
  await open();
  await answer('ct restore 102', APPROVAL_NEEDED, 'on pbs', 'A newer backup may be on');
  world.simulator.switchStorage('backups', true);
  await world.nina.clicks('Approve');
  const { plan } = await world.becomes('done', 'ct restore');
  expect(plan.intent).toMatchObject({ backup: expect.stringMatching(/^pbs:/) });
});

test('a guest is recovered from its replica although the storage has stopped the reports of every node', async () => {
  await open();
  for (const node of world.simulator.world.nodes.values()) node.hasNoReports = true;
  await world.simulator.unplug('ovh1');
  await world.alice.says('ct recover 117 seen:"its power light is off"');
  await world.alice.seesRequest('start CT 117 on ovh4', 'Not checked: storage backups, which');
});

test('a command that needs the storage refuses, and blames that storage', async () => {
  await open(EVERYTHING);
  world.simulator.faults.onRequest(
    { path: /\/storage\/backups\//, times: 100 },
    { kind: 'answer', status: 596, reason: 'Connection timed out' },
  );
  const blame = 'Storage backups does not answer on';
  const cards = [
    await answer('ct create hostname:fresh node:ovh1 storage:backups replicate:no', 'was not created', blame),
    await answer('backup run 102 storage:backups', 'was not backed up', blame),
    await answer('ct restore 120', 'was not restored', blame),
  ];
  expect(cards.join()).not.toMatch(/is online|Datastore\.Audit/);
  expect(world.writes()).toEqual([]);
});

test('a Backup Server that answers is waited for, however long its list takes', async () => {
  await open();
  world.simulator.faults.onRequest({ path: /\/storage\/pbs\/content/ }, { kind: 'delay', ms: 3500 });
  expect(await answer('backup list 103', 'Last successful', 'ago on pbs')).not.toContain('pbs: ');
});

test('monitoring judges the other storages while its question to this one hangs', async () => {
  await open(['backup'], { polls: 'always', watch: true, cluster: { watch: { backups: '1m' } } });
  const afterAMinute =
    <T>(look: () => T) =>
    () => {
      world.clock.passes(60_000);
      return look();
    };
  await expect.poll(afterAMinute(() => askedOfNas().some(({ status }) => status === undefined))).toBe(true);
  world.simulator.fillStorage('ovh1', 'local-zfs');
  await expect
    .poll(
      afterAMinute(() => world.oscar.sees().join()),
      { interval: 500 },
    )
    .toMatch(/FULL.*local-zfs/i);
});
