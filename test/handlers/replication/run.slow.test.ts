import { describe, expect, test } from 'vitest';
import { endOf } from '../../support/fakes/request-end.ts';
import { PVE_VERSIONS } from '../../support/setup/extent.ts';
import { asks, open } from '../backup/backups-world.ts';

const SCHEDULE = 'POST /nodes/ovh2/replication/103-0/schedule_now';

describe.each(PVE_VERSIONS)('on PVE %s', (pve) => {
  test('a replica is brought up to date by hand, once', async () => {
    const world = await open({ pve });
    await asks(world, 'replication run 103', 'run replication 103-0');
    await world.slack.waitFor(() => world.writes().length === 1, 'the call');
    world.simulator.replicationRound();
    expect((await endOf(world, 'replication run')).state).toBe('done');
    await world.oscar.reads('Replication job 103-0 has run');
    expect(world.writes()).toEqual([SCHEDULE]);
  });
});

describe('a lost answer', () => {
  test('to a replication run is found out by the copy', async () => {
    const world = await open();
    world.simulator.loseAnswer({ method: 'POST', path: /schedule_now$/ });
    await asks(world, 'replication run 103', 'run replication 103-0');
    await world.slack.waitFor(() => world.writes().length === 1, 'the call');
    world.simulator.replicationRound();
    expect((await endOf(world, 'replication run')).state).toBe('done');
  });
});
