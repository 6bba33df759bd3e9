import { describe, expect, test } from 'vitest';
import type { World } from '../../support/fakes/bot-world.ts';
import { openRuns } from './requests-by-id.ts';

describe('a refusal', () => {
  const CONFIG = { method: 'PUT', path: '/nodes/ovh4/qemu/200/config' };
  const plugsMemory = (world: World) => Object.assign(world.guest(200)!.config, { hotplug: 'memory', numa: 1 });

  test('is a failure although the value is pending, and only what this run left pending is dropped', async () => {
    const { world, beforeCallOf, begins, ends } = await openRuns();
    world.guest(200)!.config['memory'] = 1536;
    const { memory } = world.guest(200)!.config;
    world.guest(200)!.pending = { sockets: 2 };
    beforeCallOf('sizes', () => plugsMemory(world));
    const { state, card } = await ends(await begins('vm resize 200 memory:700 cores:4'));
    expect(state).toBe('failed');
    expect(card).toContain('FAILED, undone');
    expect(card).toContain("memory can't be lower than 1024 MB");
    expect(world.guest(200)).toMatchObject({ config: { memory, cores: 8 } });
    expect(world.guest(200)!.pending).toEqual({ sockets: 2 });
  });

  test('whose answer was lost is heard by asking again', async () => {
    const { world, beforeCallOf, begins, ends } = await openRuns();
    world.guest(200)!.config['memory'] = 1536;
    beforeCallOf('sizes', () => plugsMemory(world));
    world.simulator.onRequest(CONFIG, { kind: 'lose-answer' });
    expect(await ends(await begins('vm resize 200 memory:700'))).toMatchObject({ state: 'failed', left: [] });
    expect(world.guest(200)!.pending).toBeUndefined();
  });

  test('puts back what somebody else had pending under the same key', async () => {
    const { world, beforeCallOf, begins, ends } = await openRuns();
    world.guest(200)!.config['memory'] = 1536;
    world.guest(200)!.pending = { cores: 6 };
    beforeCallOf('sizes', () => plugsMemory(world));
    expect((await ends(await begins('vm resize 200 memory:700 cores:4'))).state).toBe('failed');
    expect(world.guest(200)!.pending).toEqual({ cores: 6 });
  });

  test('is not overruled by the task of the run before', async () => {
    const { world, begins, ends } = await openRuns();
    await ends(await begins('backup run 120 storage:backups'));
    world.simulator.onRequest({ method: 'POST' }, { kind: 'answer', status: 500, reason: 'got timeout' });
    expect((await ends(await begins('backup run 120 storage:backups'))).state).toBe('failed');
  });

  test('that says that the guest runs already is no failure', async () => {
    const { world, beforeCallOf, begins, ends } = await openRuns();
    beforeCallOf('start', () => Object.assign(world.guest(115)!, { running: true }));
    expect((await ends(await begins('ct start 115'))).state).toBe('done');
  });

  test('memory that Proxmox has rounded is set back, and not called nothing', async () => {
    const { world, beforeCallOf, begins, ends, until } = await openRuns();
    const { memory } = world.guest(200)!.config;
    beforeCallOf('sizes', () => plugsMemory(world));
    const id = await begins('vm resize 200 memory:3000');
    await world.slack.waitFor(() => String(world.guest(200)!.config['memory']) !== String(memory), 'other memory');
    await until(id, 'to give up', ({ state }) => {
      world.clock.passes(5000);
      return state !== 'running';
    });
    expect((await ends(id)).card).toContain('FAILED, undone');
    expect(String(world.guest(200)!.config['memory'])).toBe(String(memory));
  });
});

describe('a move is not sent again', () => {
  const MOVE = 'POST /nodes/ovh4/qemu/200/migrate';

  test.each(['at once', 'after a restart of the bot'])('whose task somebody killed, %s', async (when) => {
    const { world, begins, ends, sends, task } = await openRuns();
    world.tasks.hold();
    const id = await begins('vm migrate 200 target:ovh3');
    const upid = await task(id);
    const kill = () => world.simulator.killTask(upid);
    await (when === 'at once' ? kill() : world.restart(kill));
    const { state, card } = await ends(id);
    expect([state, sends(MOVE)]).toEqual(['failed', 1]);
    expect(card).toContain('Half a copy of its disks may be left on ovh3');
    expect(card).toMatch(/Next: [^\n]*\/pve storage space node:ovh3/);
    expect(card.match(/unexpected status|Half a copy|UPID/g)).toEqual(['unexpected status', 'Half a copy']);
    expect(card).not.toMatch(/nothing to clean up|vm start/);
  });

  test('whose answer was lost and whose task failed: its cause is shown', async () => {
    const { world, begins, ends, sends } = await openRuns();
    world.simulator.onRequest({ method: 'POST' }, { kind: 'lose-answer' });
    world.simulator.onTask({ type: 'qmigrate' }, { stage: 'copying', fail: 'interrupted by signal' });
    const { state, card } = await ends(await begins('vm migrate 200 target:ovh3'));
    expect([state, sends(MOVE)]).toEqual(['failed', 1]);
    expect(card).toContain('interrupted by signal');
  });

  test('after a cancel, although the call never arrived', async () => {
    const { world, approves, asks, beforeCallOf, ends, sends } = await openRuns();
    const id = await asks('vm migrate 200 target:ovh3');
    world.simulator.onRequest({ method: 'POST' }, { kind: 'drop' });
    beforeCallOf('migrate', () => void world.bot.requests.cancel(id, 'nina'));
    const { card } = await ends(await approves(id));
    expect(sends(MOVE)).toBe(1);
    expect(card).toContain('It was not sent again: the run was cancelled');
  });

  test('after a cancel, although it only met a replication', async () => {
    const { world, begins, ends, sends, task } = await openRuns();
    const fail = "can't lock file '/var/lock/pve-manager/pve-migrate-200' - got timeout";
    world.simulator.onTask({ type: 'qmigrate' }, { delayMs: 1, fail });
    world.tasks.hold();
    const id = await begins('vm migrate 200 target:ovh3');
    await task(id);
    await world.nina.says(`run cancel id:${id}`);
    await world.oscar.reads('Stopping', id);
    world.tasks.release();
    expect([(await ends(id)).state, sends(MOVE)]).toEqual(['failed', 1]);
  });
});

test('a call that never arrived is sent again, although the run before has just left a task of its kind', async () => {
  const { world, begins, ends } = await openRuns();
  await ends(await begins('ct start 115'));
  world.guest(115)!.running = false;
  world.simulator.onRequest({ method: 'POST' }, { kind: 'drop' });
  expect((await ends(await begins('ct start 115'))).state).toBe('done');
});

describe('the card', () => {
  test('shows the warnings of a task in its words, also when its answer was lost', async () => {
    const { world, begins, ends } = await openRuns();
    world.simulator.onTask(
      { type: 'vzstart' },
      { warnings: ['Systemd 257 detected. You may need to enable nesting.'] },
    );
    expect((await ends(await begins('ct start 115'))).card).toMatch(/with WARNINGS\n+Warning: Systemd 257 detected/);
    world.simulator.onRequest({ method: 'POST' }, { kind: 'lose-answer' });
    world.simulator.onTask({ type: 'vzdump' }, { warnings: ['unable to add notes'] });
    expect((await ends(await begins('backup run 120 storage:backups'))).card).toContain('Warning: unable to add notes');
  });

  test('of a failed move says why, and that the container was restarted', async () => {
    const { world, begins, ends } = await openRuns();
    world.simulator.onTask({ type: 'vzmigrate' }, { stage: 'copying', fail: 'storage migration failed - no space' });
    const { card } = await ends(await begins('ct migrate 102 target:ovh3'));
    expect(card).toContain('storage migration failed - no space');
    expect(card).toContain('CT 102 off-query was interrupted: it was shut down, and runs again on ovh1.');
  });

  test('of a killed move says that the container must be unlocked before it starts', async () => {
    const { world, begins, ends } = await openRuns();
    world.simulator.onTask({ type: 'vzmigrate' }, { stage: 'copying', kill: true });
    const { card } = await ends(await begins('ct migrate 102 target:ovh3'));
    expect(card).toContain('On ovh1: pct unlock 102, then /pve ct start vmid:102');
  });

  test('of a failed move says that the container stays down, and nothing of one that was not touched', async () => {
    const { world, begins, ends } = await openRuns();
    world.simulator.onTask({ type: 'vzmigrate' }, { stage: 'checking', fail: 'no route' });
    expect((await ends(await begins('ct migrate 102 target:ovh3'))).card).not.toMatch(/interrupted|DOWN/);
    world.guest(102)!.startFails = 'hook script gave up';
    const { card } = await ends(await begins('ct migrate 102 target:ovh3'));
    expect(card).toContain('CT 102 off-query is down on ovh3');
    expect(card).toContain('Next: /pve ct start vmid:102');
  });
});

describe('in the middle of a drain', () => {
  /** Of ovh4, VM 200 moves first and CT 120 after it. */
  async function drain(meanwhile: (world: World) => void) {
    const { world, approves, asks, beforeCallOf, ends } = await openRuns(withSsh);
    world.simulator.world.state.options.max_workers = 1;
    const id = await asks('node drain ovh4');
    const [first] = (await world.request()).plan.steps;
    beforeCallOf(first!.name, () => meanwhile(world));
    return { world, ...(await ends(await approves(id))) };
  }
  const withSsh = { ssh: true, simulator: { speed: 1000 } };

  test.each<[string, object]>([
    ['another network card', { net0: 'hwaddr=BC:24:11:00:00:01,bridge=vmbr0' }],
    ['another name', { hostname: 'payroll' }],
  ])('a guest with %s under the same number is not moved', async (_, change) => {
    const { world, state, card } = await drain(({ guest }) => Object.assign(guest(120)!.config, change));
    expect([state, world.guest(120)!.node]).toEqual(['failed', 'ovh4']);
    expect(card).toContain('that was approved');
    expect(card).not.toContain('payroll');
  });

  test.each([120, 200])('guest %i is stopped: it moves, stays off, and nobody is told to start it', async (vmid) => {
    const { world, state, card } = await drain(({ guest }) => Object.assign(guest(vmid)!, { running: false }));
    expect(state).toBe('done');
    expect(card).toContain(`${vmid} was stopped meanwhile`);
    expect(card).not.toContain('start vmid');
    expect(world.guest(vmid)!.running).toBe(false);
  });

  test('a guest that was off is started: it is not interrupted', async () => {
    const { world, approves, asks, beforeCallOf, ends, sends, until } = await openRuns(withSsh);
    world.simulator.world.state.options.max_workers = 1;
    const id = await asks('node drain ovh3');
    beforeCallOf('move-110', () => Object.assign(world.guest(115)!, { running: true }));
    await approves(id);
    await until(id, 'to give up', ({ state }) => {
      if (world.guest(110)!.node !== 'ovh3' && world.guest(110)!.running) world.clock.passes(20_000);
      return state === 'failed' || state === 'in-doubt';
    });
    expect((await ends(id)).card).toContain('CT 115 matomo was started meanwhile');
    expect(sends('POST /nodes/ovh3/lxc/115/migrate')).toBe(0);
  });
});

test('a container without a network card that was destroyed and made again is not stopped', async () => {
  const { world, approves, asks, ends } = await openRuns();
  delete world.guest(120)!.config['net0'];
  const id = await asks('ct stop 120');
  world.simulator.tasks.start({ node: 'ovh4', type: 'vzdestroy', id: '120' }, async () => undefined);
  expect((await ends(await approves(id))).card).toContain('another guest now has this number');
  expect(world.guest(120)!.running).toBe(true);
});

test('a VM without a network card is known by its serial number', async () => {
  const { world, approves, asks, until } = await openRuns();
  const { config } = world.guest(200)!;
  delete config['net0'];
  config['smbios1'] = 'uuid=11111111-1111-1111-1111-111111111111';
  const id = await asks('vm stop 200');
  config['smbios1'] = 'uuid=22222222-2222-2222-2222-222222222222';
  await until(await approves(id), 'to be asked anew', ({ state }) => state === 'superseded');
  expect(world.guest(200)!.running).toBe(true);
});

describe('the queue', () => {
  const RECOVER = 'ct recover 104 seen:"power is off in the panel"';
  const FOR_EVER = { delayMs: 600_000 };

  async function ovh2Fails(world: World): Promise<void> {
    await world.simulator.unplug('ovh2');
    world.clock.passes(20_000);
    await world.bot.poller.poll('off');
  }

  test.each(['still waits for it', 'has ended as unknown'])(
    'a recovery goes ahead of a run that died with the node and %s',
    async (fate) => {
      const { world, approves, asks, begins, card, ends, task, until } = await openRuns({ ssh: true });
      await world.polls();
      world.simulator.onTask({ type: 'vzsnapshot' }, FOR_EVER);
      const dead = await begins('snapshot create vmid:104 snapshot:before');
      await task(dead);
      await ovh2Fails(world);
      if (fate === 'has ended as unknown')
        await until(dead, 'to give up', ({ state }) => {
          world.clock.passes(30_000);
          return state === 'in-doubt';
        });
      const id = await asks(RECOVER);
      expect(card(id)).toContain(`Run ${dead} (snapshot create) on this guest`);
      expect((await ends(await approves(id))).state).toBe('done');
      expect(world.guest(104)).toMatchObject({ node: 'ovh1', running: true });
      expect(await world.store.lostLocks(dead)).toEqual(['guest/off/104']);
    },
  );

  test('a run that a recovery has overtaken sends nothing more', async () => {
    const { world, begins, ends } = await openRuns({ ssh: true });
    await world.polls();
    await ends(await begins('replication disable 104-0'));
    const { store } = world;
    const write = store.writeStep.bind(store);
    const { promise: recovered, resolve } = Promise.withResolvers<void>();
    store.writeStep = async (row, audit) => {
      await write(row, audit);
      if (row.name === 'enable') await recovered;
    };
    const late = await begins('replication enable 104-0');
    await world.slack.waitFor(async () => (await store.steps(late)).length > 0, 'its intent');
    await ovh2Fails(world);
    await ends(await begins(RECOVER));
    world.simulator.onRequest({ method: 'PUT' }, { kind: 'drop' });
    resolve();
    expect((await ends(late)).card).toContain('its recovery has taken over');
    expect(world.simulator.world.state.jobs.get('104-0')?.disable).toBeTruthy();
  });

  test('eight long runs hold up a ninth, which says so, but no start and no recovery', async () => {
    const { world, begins, ends, task } = await openRuns({ ssh: true });
    await world.polls();
    world.simulator.onTask({ type: 'vzsnapshot', times: 7 }, FOR_EVER);
    world.simulator.onTask({ type: 'qmsnapshot' }, FOR_EVER);
    for (const vmid of [101, 102, 103, 104, 110, 117, 120, 200])
      await task(await begins(`snapshot create vmid:${vmid} snapshot:slow`));
    expect((await ends(await begins('ct start 115'))).state).toBe('done');
    const ninth = await begins('snapshot create vmid:201 snapshot:slow');
    await world.oscar.reads(ninth, 'Approved, not started yet', 'Waits for one of 8 other long runs to end');
    world.clock.passes(6 * 60_000);
    await world.oscar.reads(ninth, 'could not start within 5 min', 'It waited for one of 8');
    await ovh2Fails(world);
    expect((await ends(await begins(RECOVER))).state).toBe('done');
  });
});
