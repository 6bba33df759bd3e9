import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

describe('emptying a node that does not come to its end', () => {
  let world: World;
  beforeAll(async () => {
    world = await openWorld({ ssh: true, simulator: { speed: 1000 } });
  });
  beforeEach(() => world.settled());
  afterAll(() => world.close());
  const nodeStatus = () => world.simulator.world.state.ha.manager.nodeStatus['ovh2'];

  test('after a move that failed nobody else is interrupted', async () => {
    world.simulator.onTask({ type: 'vzmigrate', id: '104' }, { fail: 'no space left' });
    await world.oscar.says('node drain ovh2');
    await world.nina.clicks('Approve', 'empty node ovh2');
    const card = await world.oscar.reads('FAILED in part: empty node ovh2');
    expect(card).toContain('no space left');
    expect(card).toContain('not tried, since an earlier step did not work');
    expect([world.guest(103)!.node, nodeStatus()]).toEqual(['ovh2', 'online']);
  });

  test('when it must stay on, the card says that its maintenance goes on, and how it ends', async () => {
    world.tasks.hold(() => nodeStatus() === 'maintenance');
    await world.oscar.says('node drain ovh2');
    await world.nina.clicks('Approve', 'empty node ovh2');
    await world.slack.waitFor(() => nodeStatus() === 'maintenance', 'the maintenance to begin');
    await world.simulator.unplug('ovh4');
    world.tasks.release();
    const stateLater = async () => {
      world.clock.passes(10_000);
      return (await world.request('node drain')).state;
    };
    await expect.poll(stateLater, { interval: 200 }).toBe('failed');
    const card = await world.oscar.reads('FAILED, partly done: empty node ovh2', 'ovh4 is unreachable');
    expect(card).toContain('ovh2 stays in maintenance: HA starts nothing there');
    expect(card).toContain('To end that: /pve node return node:ovh2');
    expect(card).not.toContain('written by run');
  });
});

describe('a node that cannot count as empty', () => {
  let world: World;
  beforeEach(async () => {
    world = await openWorld({ ssh: true, simulator: { speed: 1000 } });
  });
  afterEach(() => world.close());

  /** Then the time that it may take can pass. */
  async function begins(step: string): Promise<void> {
    const { id } = await world.request('node drain');
    const begun = async () =>
      (await world.store.steps(id)).some(({ name, state }) => name === step && state !== 'done');
    await world.slack.waitFor(begun, `${step} to begin`);
  }

  test('since HA cannot move a guest says which one, and why', async () => {
    const fail = 'No space left on ovh3';
    world.simulator.onTask({ type: 'vzmigrate', id: '103', times: 1000 }, { fail, stage: 'copying' });
    await world.oscar.says('node drain ovh2');
    await world.nina.clicks('Approve', 'empty node ovh2');
    await begins('maintenance');
    const failed = () => world.simulator.tasks.of('ovh2').some(({ exitstatus }) => exitstatus === 'migration aborted');
    await world.slack.waitFor(failed, 'HA to try');
    world.clock.passes(3600_000);
    const card = await world.oscar.reads('FAILED, partly done: empty node ovh2', '103 nutrition still on ovh2');
    expect(card).toContain('103 nutrition could not be moved: migration aborted');
    expect(card).toContain(fail);
    expect(card).toContain('maintenance mode of ovh2 is on');
    expect(card).toContain('To end the maintenance of ovh2: /pve node return node:ovh2');
    expect(world.guest(103)).toMatchObject({ node: 'ovh2' });
  });

  test('since somebody is moving another guest, perhaps to it, must stay on', async () => {
    world.tasks.hold(() => world.simulator.world.state.ha.manager.nodeStatus['ovh2'] === 'maintenance');
    await world.oscar.says('node drain ovh2');
    await world.nina.clicks('Approve', 'empty node ovh2');
    const isEmptied = () => world.simulator.world.state.ha.manager.nodeStatus['ovh2'] === 'maintenance';
    await world.slack.waitFor(isEmptied, 'the maintenance to begin');
    world.guest(102)!.lock = 'migrate';
    world.tasks.release();
    await begins('check');
    world.clock.passes(70_000);
    const card = await world.oscar.reads('FAILED, partly done: empty node ovh2', 'ovh2 must not be switched off yet');
    expect(card).toContain('102 off-query is being moved, perhaps to it');
    expect(card).not.toMatch(/Empty, safe to switch off|so it may go off/);
  });
});

test('a node returns also while another one, with guests that it had before, has failed', async () => {
  const world = await openWorld({ ssh: true, simulator: { speed: 1000 } });
  try {
    await world.oscar.says('node drain ovh2');
    await world.nina.clicks('Approve', 'empty node ovh2');
    await world.oscar.reads('Empty, safe to switch off: ovh2');
    expect(world.guest(104)!.node).toBe('ovh1');
    await world.simulator.unplug('ovh1');
    await world.oscar.says('node return ovh2');
    expect(await world.oscar.seesRequest('return node ovh2')).toContain(
      '104 mongodb: stays on ovh1, which is unreachable',
    );
    await world.nina.clicks('Approve', 'return node ovh2');
    await world.oscar.reads('Returned: ovh2 takes guests again');
    expect(world.guest(104)!.node).toBe('ovh1');
  } finally {
    await world.close();
  }
});
