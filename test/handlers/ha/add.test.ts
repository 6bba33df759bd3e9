import { describe, expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import type { FakeWorld } from '../../support/commands/fake-cluster-reader.ts';
import { copiedAt } from '../../support/commands/replication-times.ts';
import { api, calls, says, started } from './managed-guests.ts';

describe('the plan to put a guest under HA', () => {
  test('ha add allows only the nodes where it can start, and warns that its node resets itself without quorum', async () => {
    const plan = await planOf('ha add', { vmid: '103' }, api());
    expect(plan.intent).toMatchObject({ state: 'started', home: 'ovh1 or ovh3, nowhere else' });
    expect(says(plan)).toBe(
      'This is the first guest under HA on ovh1. From now on ovh1 resets itself, with all its guests, after 60 s without quorum.',
    );
    const { text, file } = goldenPlan('ha add', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('does not promise the schedule of a replication that fails', async () => {
    const world = api((it) => {
      it.states = it.states.map((state) => ({ ...state, failCount: 9, ...copiedAt(state.replicaAt - 6 * 3600) }));
    });
    const { observations } = await planOf('ha add', { vmid: '103' }, world);
    expect(observations[0]?.value).toMatch(
      /may have old data: job 103-0 is failing, and its copy on ovh3 is 6 h.* old$/,
    );
  });

  test('keeps a stopped guest stopped', async () => {
    const world = api((it) => {
      it.guests[0] = { ...it.guests[0]!, status: 'stopped' };
    });
    expect(calls(await planOf('ha add', { vmid: '103' }, world))[0]).toMatchObject([
      'POST /cluster/ha/resources',
      { sid: 'ct:103', state: 'stopped' },
    ]);
  });

  const disableJobs = (world: FakeWorld) => (world.jobs = world.jobs.map((job) => ({ ...job, disabled: true })));
  const SAVE_CHANGES_FIRST =
    /copy any lost changes that only ovh3 may still have, since this deletes them: .*replication enable job:103-0/;

  // biome-ignore format: this is a table
  const refused: readonly (readonly [string, (world: FakeWorld) => void, RegExp, RegExp, Record<string, string>?])[] = [
    ['whose first copy is under way', (world) => (world.states = world.states.map((state) => ({ ...state, ...copiedAt(0) }))), /103-0 to ovh3 has not finished a copy/, /^wait until 103-0/],
    ['whose disks are only on its node', (world) => (world.jobs = []), /The guest can run only on ovh1: ovh2 has no replica/, /replication add vmid:103 target:ovh2/],
    ['whose copy is old, since its replication is disabled', disableJobs, /The guest can run only on ovh1: replication 103-0 to ovh3 is disabled/, SAVE_CHANGES_FIRST],
    ['with a folder of its node', (world) => (world.guests[0] = { ...world.guests[0]!, volumes: [{ key: 'mp0', volid: '/mnt/nas', replicate: true }] }), /mp0 is \/mnt\/nas of ovh1/, /shared=1/],
    ['that is there already', (world) => (world.services = [started('ct:103', 'ovh1')]), /The guest is under HA already/, /ha set vmid:103/],
    ['for a node that does not exist', () => {}, /There is no node ovh9/, /nodes:ovh1/, { nodes: 'ovh1,ovh9' }],
  ];
  for (const [title, change, why, next, more = {}] of refused)
    test(`a guest ${title} is refused`, async () => {
      const refusal = await refusalOf('ha add', { vmid: '103', ...more }, api(change));
      expect(refusal.why).toMatch(why);
      expect(refusal.next).toMatch(next);
    });
});
