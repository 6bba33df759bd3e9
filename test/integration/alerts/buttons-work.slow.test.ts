import { expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/index.ts';
import { demoTroubles } from '../../../adapters/simulator/troubles.ts';
import { MONITORING_STARTED } from '../../../src/core/text/common-words.ts';
import { OPS, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

let world: World;

async function open(cluster = demoWorld()): Promise<void> {
  world = await openTestWorld({
    ssh: true,
    automations: [],
    simulator: { speed: 1, past: true, pbs: true, world: cluster },
  });
}

async function goesOn(seconds: number, step = 20): Promise<void> {
  for (let passed = 0; passed < seconds; passed += step) {
    world.clock.passes(step * 1000);
    world.tasks.passes(step * 1000);
    world.simulator.haRound();
    await world.polls();
  }
  // Each round checks a few buttons, and the next one draws the verdicts.
  for (let round = 0; round < 5; round += 1) {
    await world.bot.incidents.tick();
    await expect.poll(() => world.bot.offerChecks.settled()).toBe(true);
  }
  await world.settled();
}

async function approve(command: string, end: 'done' | 'failed' = 'done'): Promise<void> {
  const { id } = await world.becomes('waiting', command);
  if (command === 'vm start') await world.oscar.runsIt(id);
  else await world.nina.clicks('Approve', id);
  const stateAfterRound = async () => {
    world.simulator.haRound();
    world.clock.passes(500);
    return (await world.request(command)).state;
  };
  await expect.poll(stateAfterRound).toBe(end);
  await world.settled();
}

/** Presses each button that runs a command, and resolves their labels. Plans are cancelled again. */
async function pressAllWithoutRefusal(messages = world.slack.messages(OPS)): Promise<readonly string[]> {
  const pressed: string[] = [];
  for (const message of messages) {
    const buttons = message.blocks
      .filter(({ type }) => type === 'actions')
      .flatMap((block) => block.elements as { text: { text: string }; value: string }[]);
    for (const { text, value } of buttons) {
      const label = text.text;
      const offer = await world.store.offer(value);
      if (!offer || offer.command.startsWith('alert ') || pressed.includes(label)) continue;
      pressed.push(label);
      const { seq } = await world.store.auditHead();
      const before = world.oscar.sees().length;
      if (offer.options['seen'] === '') await world.oscar.fills(label, { seen: 'power is off in the panel' });
      else await world.oscar.clicks(label, message);
      await expect.poll(() => world.oscar.sees().length, { message: label }).toBeGreaterThan(before);
      const kinds = (await world.store.auditFrom(seq, 100)).map(({ kind }) => kind).join();
      expect
        .soft(kinds, `${label}: ${world.oscar.sees()[before] ?? ''}`)
        .not.toMatch(/refused|not-planned|not-understood|failed/);
      for (const { id } of await world.store.requests({ states: ['waiting'] }))
        await world.bot.requests.cancel(id, 'oscar');
      await world.settled();
    }
  }
  return pressed;
}

test('no button of the demo’s troubles is refused, with quorum or without', async () => {
  await open();
  await goesOn(20);
  // Like an answer, the first card is not kept up to date, so its button is pressed before anything changes.
  expect((await pressAllWithoutRefusal()).toSorted()).toEqual(['Add all 5 to a backup job', 'Replicate 201']);
  const laterCards = () =>
    world.slack.messages(OPS).filter((message) => !world.slack.visibleText(message).includes(MONITORING_STARTED));
  for (const { group, begin } of demoTroubles) if (group !== 'Network') begin(world.simulator);
  await expect.poll(() => world.simulator.tasks.of('ovh1').some(({ status }) => status === 'running')).toBe(false);
  await goesOn(1200, 120);
  const withQuorum = await pressAllWithoutRefusal(laterCards());
  expect(withQuorum.length).toBeGreaterThan(8);
  expect(withQuorum).not.toContain('Retry 117');
  for (const { group, begin } of demoTroubles) if (group === 'Network') begin(world.simulator);
  // The nodes reset within two minutes, and a button that has long been right is checked again within five more.
  await goesOn(600, 120);
  expect(await pressAllWithoutRefusal(laterCards())).toContain('Show quorum');
});

test('after the loss of a node, one button brings back the guests that have a replica or a backup', async () => {
  await open({ ...demoWorld(), ha: [], haRules: [], replication: [{ id: '117-0', target: 'ovh3' }] });
  await goesOn(20);
  await world.simulator.unplug('ovh1');
  await goesOn(240, 40);
  const labels = await pressAllWithoutRefusal();
  expect(labels.filter((label) => label.includes('elsewhere'))).toEqual(['Start guests of ovh1 elsewhere…']);
  expect(labels.filter((label) => label.startsWith('Restore'))).toEqual([]);
  await world.oscar.says('restore 201');
  await world.oscar.reads(
    'ovh1 is offline, and no backup of VM 201 docker-prod was found',
    '/pve backup list vmid:201',
  );
});

test('a node that stopped reporting before it failed still names the guests that ran there', async () => {
  await open({ ...demoWorld(), ha: [], haRules: [], replication: [{ id: '110-0', target: 'ovh1' }] });
  await goesOn(20);
  world.simulator.world.node('ovh3').hasNoReports = true;
  await goesOn(120, 40);
  await world.simulator.unplug('ovh3');
  await goesOn(240, 40);
  const card = await world.oscar.seesAlert('node-lost', 'ovh3', '110 metabase', 'Start 110 elsewhere');
  expect(card).not.toContain('115 matomo');
});

test.each([
  ['ovh4', /replicated at .* ago/],
  ['ovh2', /the disks themselves/],
])('a guest that HA put on a node without its disks is started on %s from its card', async (node, age) => {
  await open({
    ...demoWorld(),
    haRules: [],
    replication: [{ id: '103-0', target: 'ovh4' }],
    ha: [{ sid: 'ct:103', state: 'started', maxRelocate: 0 }],
  });
  await goesOn(20);
  await world.simulator.unplug('ovh2');
  await goesOn(240);
  await expect
    .poll(async () => {
      await goesOn(20);
      return world.simulator.world.state.ha.manager.services['ct:103'];
    })
    .toMatchObject({ state: 'error' });
  if (node === 'ovh2') await world.simulator.plug('ovh2');
  await goesOn(80);
  await world.oscar.clicks(`Start 103 on ${node}`);
  expect(await world.oscar.reads('with the disks on')).toMatch(age);
  await approve('ct recover');
  expect(world.guest(103)).toMatchObject({ node, running: true });
});

test('start resumes a halted VM, and fails if it halts again', async () => {
  await open();
  const vm = world.guest(200)!;
  const [storage = ''] = String(vm.config['scsi0']).split(':');
  vm.halted = 'io-error';
  world.simulator.fillStorage(vm.node, storage);
  await world.oscar.says('start 200');
  await approve('vm start', 'failed');
  await world.oscar.reads('did not stay running', 'storage space');
  world.simulator.world.drain(vm.node, storage);
  await world.oscar.says('start 200');
  await approve('vm start');
  expect(vm.halted).toBeUndefined();
});

test.each(['guest-panicked', 'internal-error'] as const)(
  'a VM in the state %s is not resumed, but rebooted by force from its alert',
  async (state) => {
    await open({ ...demoWorld(), ha: [], haRules: [] });
    const vm = world.guest(200)!;
    await goesOn(20);
    vm.halted = state;
    await goesOn(120, 40);
    await world.oscar.says('start 200');
    await world.oscar.reads('was not started', 'The guest has crashed', '/pve vm reboot vmid:200 force:yes');
    await world.oscar.says('reboot 200');
    await world.oscar.reads('was not rebooted', 'The guest has crashed', '/pve vm reboot vmid:200 force:yes');
    await world.oscar.says('vm show 200');
    await world.oscar.reads('docker-staging: crashed on');
    await world.oscar.clicks('Force reboot 200');
    await approve('vm reboot');
    expect([vm.running, vm.halted]).toEqual([true, undefined]);
  },
);

test('a snapshot that hangs is stopped from its alert, which then unlocks the guest', async () => {
  await open();
  const vm = world.guest(200)!;
  vm.lock = 'snapshot';
  world.simulator.tasks.start({ node: vm.node, type: 'qmsnapshot', id: '200' }, (run) => run.pass(100_000));
  await goesOn(8400, 1200);
  await world.oscar.clicks('Stop the task of 200');
  await approve('task stop');
  await goesOn(120, 40);
  await world.oscar.clicks('Unlock 200');
  await approve('vm unlock');
  expect(vm.lock).toBeUndefined();
});

test('on a grey node a guest is what the node itself says, or else unknown, and never taken for stopped', async () => {
  await open();
  world.simulator.world.node('ovh3').hasNoReports = true;
  world.guest(200)!.halted = 'paused';
  for (const [line, ...answer] of [
    ['start 110', 'The guest is already running'],
    ['start 115', 'State: stopped'],
    ['ct show 110', 'metabase: running on ovh3'],
    ['ct show 115', 'matomo: stopped on ovh3'],
    ['node show ovh3', 'Guests: 2 unknown'],
    ['cluster status', '7 running, 1 halted, 0 stopped, 2 unknown'],
    ['ssh who vmid:110', 'could not be checked: its node ovh3 does not report whether it runs'],
  ] as const) {
    await world.oscar.says(line);
    await world.oscar.reads(...answer);
  }
});

test('on a silent cluster, a node, a guest and the alert itself can be silenced', async () => {
  await open();
  await goesOn(20);
  for (const node of ['ovh1', 'ovh2', 'ovh3', 'ovh4']) await world.simulator.unplug(node);
  await goesOn(160, 40);
  await world.oscar.clicks('Acknowledge', 'NO ANSWER');
  await world.oscar.reads('NO ANSWER', 'cknowledged');
  await world.oscar.says('alert silence vmid:110 reason:"sold"');
  await world.oscar.reads('silence guest 110', 'also new ones such as a crash or a failed backup');
  await world.oscar.runsIt('silence guest 110');
  await world.oscar.reads('Silenced: guest 110');
  await world.oscar.says('alert silence node:ovh2 for:1h');
  await world.oscar.reads('silence node ovh2');
  await world.oscar.fills('This is expected…', { reason: 'power cut', for: '90m' });
  await world.oscar.runsIt('for 1 h 30 min');
  await world.becomes('done', 'alert silence');
  await goesOn(240, 40);
  await world.oscar.says('alert list');
  await world.oscar.reads('NO ANSWER from cluster off: critical', 'power cut');
  expect(world.oscar.sees().join()).not.toContain('WORSE');
});

test('a silence whose one question fails does not call the cluster silent', async () => {
  await open();
  const noRoute = { kind: 'answer', status: 595, reason: 'No route to host' } as const;
  // The names of the storages come from the cluster's config, so no single node has to answer.
  world.simulator.faults.onRequest({ path: /^\/nodes\/ovh2\/storage/, times: 99 }, noRoute);
  await world.oscar.says('alert silence storage:local for:4h');
  await world.oscar.reads('Confirmation needed: silence storage local');
  world.simulator.faults.onRequest({ path: /^\/storage/, times: 99 }, noRoute);
  await world.oscar.says('alert silence storage:local-zfs for:4h');
  expect(await world.oscar.reads('No route to host')).not.toContain('cluster-blind');
});

test('a VM is unlocked only once root’s hanging backup has been stopped', async () => {
  await open();
  const vm = world.guest(200)!;
  vm.lock = 'backup';
  const upid = world.simulator.tasks.start({ node: vm.node, type: 'vzdump', id: '' }, (run) => run.pass(100_000));
  await world.oscar.says('unlock 200');
  const [stop = ''] = /task stop id:\w+/.exec(await world.oscar.reads('was not unlocked')) ?? [];
  await world.oscar.says(stop);
  await world.oscar.reads('now at VM 200 docker-staging', 'stops the backup of all', 'and 120 staging');
  await approve('task stop');
  await world.oscar.reads('Task ended', 'The next guest of the run may stay locked');
  expect(world.simulator.tasks.find(upid)?.status).toBe('stopped');
  await world.oscar.says('unlock 200');
  await approve('vm unlock');
  await world.oscar.reads('is unlocked', 'That backup is incomplete');
  expect(vm.lock).toBeUndefined();
  expect(world.writes()).toEqual([]);
});

test('what a card names is known to the command that it leads to: a hidden snapshot, a full pool', async () => {
  await open();
  await world.oscar.says('snapshot delete 104 manual-by-admin');
  await world.oscar.reads('is hidden', 'zfs destroy', 'subvol-104-disk-0@manual-by-admin');
  demoTroubles.find(({ id }) => id === 'pool-space')!.begin(world.simulator);
  await world.oscar.says('storage space ovh2 local-zfs');
  await world.oscar.reads('ZFS pool 93', 'local-zfs/exports');
});

test('a backup run that is stopped at a container locks the next guest, whose failed backup offers to unlock it', async () => {
  await open();
  const { simulator } = world;
  const job = { ...simulator.world.state.backupJobs.get('backup-nightly')!, vmid: '101,102' };
  await goesOn(20);
  simulator.onTask({ type: 'vzdump' }, { stage: 'writing', slowMs: 3_600_000 });
  const stopped = simulator.backupJobs.run(job, 'ovh1');
  await expect.poll(() => world.guest(101)?.lock).toBe('backup');
  simulator.tasks.interrupt(stopped);
  await expect.poll(() => world.guest(102)?.lock).toBe('backup');
  await goesOn(120, 60);
  await world.oscar.reads('ABORTED', 'stopped and then killed');

  const next = simulator.backupJobs.run(job, 'ovh1');
  await expect.poll(() => simulator.tasks.find(next)?.endtime).toBeDefined();
  await goesOn(120, 60);
  await world.oscar.clicks('Unlock 102');
  await approve('ct unlock');
  await goesOn(120, 60);
  await world.oscar.reads('[Retry 102]');
});
