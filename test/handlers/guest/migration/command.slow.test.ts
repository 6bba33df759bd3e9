import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { openWorld, type World } from '../../../support/fakes/bot-world.ts';

describe('moving guests in a whole world', () => {
  let world: World;
  beforeAll(async () => {
    world = await openWorld();
  });
  beforeEach(() => world.settled());
  afterAll(() => world.close());
  const disks = (vmid: number) => [
    ...new Set(world.simulator.world.volumes.filter((disk) => disk.vmid === vmid && disk.node).map(({ node }) => node)),
  ];
  const moves = (vmid: number) => world.simulator.effects.count('migrate', vmid);

  test('a running container is shut down, copied and started, and its card says for how long it was down', async () => {
    await world.oscar.says('pct migrate 102 ovh3');
    const plan = await world.oscar.seesRequest('move CT 102 off-query from ovh1 to ovh3');
    expect(plan).toMatch(
      /off-query will be offline for about \d+ s while its disks are copied \(\d+ MiB\), if the nodes are linked/,
    );
    await world.nina.clicks('Approve', 'CT 102');
    expect(await world.oscar.reads('Moved: 102 off-query runs on ovh3')).toMatch(
      /The container was offline for \d s\./,
    );
    expect(world.guest(102)).toMatchObject({ node: 'ovh3', running: true });
    expect(disks(102)).toEqual(['ovh3']);
  });

  test('migrate without a node chooses the replica’s and explains why, and the replication turns round', async () => {
    await world.oscar.says('ct migrate 104');
    const plan = await world.oscar.seesRequest('move CT 104 mongodb from ovh2 to ovh1');
    expect(plan).toContain('Why ovh1: its replica is there (104-0)');
    await world.nina.clicks('Approve', 'CT 104');
    expect(await world.oscar.reads('Moved: 104 mongodb runs on ovh1')).toContain(
      'Replication changed direction: 104-0 now copies from ovh1 to ovh2.',
    );
    expect(world.simulator.world.state.jobs.get('104-0')).toMatchObject({ source: 'ovh1', target: 'ovh2' });
  });

  test('a VM under HA is moved by HA, and is done only when it runs there', async () => {
    await world.oscar.says('qm migrate 201 ovh4 --online');
    expect(await world.oscar.reads('move VM 201 docker-prod from ovh1 to ovh4')).toContain(
      'HA: moves it, and begins within about 20 s',
    );
    await world.nina.clicks('Approve', 'VM 201');
    await world.oscar.reads('Moved: 201 docker-prod runs on ovh4', 'The VM kept running');
    expect(world.guest(201)).toMatchObject({ node: 'ovh4', running: true });
  });

  test('when the answer is lost it is moved once', async () => {
    world.simulator.loseAnswer({ method: 'POST', path: '/nodes/ovh4/lxc/120/migrate' });
    await world.oscar.says('ct migrate 120 ovh2');
    await world.nina.clicks('Approve', 'CT 120');
    await world.oscar.reads('Moved: 120 staging runs on ovh2');
    expect(moves(120)).toBe(1);
  });

  test('when the bot is stopped in the middle, the next one sees it to its end', async () => {
    world.tasks.hold();
    await world.oscar.says('ct migrate 117');
    await world.nina.clicks('Approve', 'CT 117');
    await world.slack.waitFor(async () => (await world.store.steps((await world.request()).id))[0]?.upid);
    await world.restart();
    world.tasks.release();
    await world.oscar.reads('Moved: 117 wiki runs on ovh4');
    expect(moves(117)).toBe(1);
  });

  test('a copy that fails leaves it running where it was', async () => {
    world.simulator.onTask({ type: 'vzmigrate' }, { fail: 'out of space', stage: 'copying' });
    await world.oscar.says('ct migrate 110 ovh4');
    await world.nina.clicks('Approve', 'CT 110');
    const card = await world.oscar.reads('FAILED: move CT 110 metabase from ovh3 to ovh4');
    expect(card).toContain('out of space');
    expect(card).toContain('There is nothing to clean up.');
    expect(world.guest(110)).toMatchObject({ node: 'ovh3', running: true });
  });

  test('one that does not start there is said to be down, and where', async () => {
    Object.assign(world.guest(101)!, { startFails: 'no bridge vmbr7' });
    await world.oscar.says('ct migrate 101 ovh3');
    await world.nina.clicks('Approve', 'CT 101');
    const card = await world.oscar.reads('FAILED, partly done: move CT 101 proxy');
    expect(card).toContain('CT 101 is stopped on ovh3');
    expect(card).toContain('Next: /pve ct start vmid:101');
    expect(world.guest(101)).toMatchObject({ node: 'ovh3', running: false });
  });
});
