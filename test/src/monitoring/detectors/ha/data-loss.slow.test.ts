import { describe, expect, test } from 'vitest';
import { finalNews } from '../../../../../src/cli/replay.ts';
import { powerLoss, three } from '../../node-timelines.ts';
import { T0, told } from '../../timeline.ts';
import { story } from './ha-stories.ts';

describe('a replication that was due between the last look at it and the death of its node', () => {
  const line = three();
  line.jobs['103-0']!.lastSync = T0 - 260;
  const { observations } = powerLoss(line);
  /** As the job's row tells it at the last look. */
  const lossOf = (row: object) => {
    const seen = observations.map((one) =>
      one.endpoint === '/nodes/ovh2/replication' && Array.isArray(one.data)
        ? { ...one, data: one.data.map((job) => ({ ...job, ...row })) }
        : one,
    );
    const moved = finalNews(told(seen)).find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
    return { ...moved.dataLoss, text: moved.text };
  };

  test.each([
    ['was due', {}],
    ['ran already', { pid: 4711, last_try: T0 - 5, next_sync: T0 + 300 }],
  ])('may have saved what the known replica lacks: it %s', (_, row) => {
    expect(lossOf(row)).toMatchObject({ lastSync: T0 - 260, orNewer: true, seconds: [0, 317] });
    expect(lossOf(row).text).toContain('Lost up to 5 min 17 s of changes');
  });

  test.each([
    ['is disabled', { disable: 1 }],
    ['waits for its target', { fail_count: 2, last_try: T0 - 5, next_sync: 0 }],
    ['is being removed', { remove_job: 'full', next_sync: 1 }],
    ['was due only later', { next_sync: T0 + 100 }],
  ])('saved nothing when it %s', (_, row) => {
    expect(lossOf(row)).toMatchObject({ lastSync: T0 - 260, seconds: [307, 317] });
    expect(lossOf(row)).not.toHaveProperty('orNewer');
  });
});

test('a cut-off guest wrote until the watchdog reset its node', () => {
  const { final } = story('the HA master is cut off, and asked as well');
  const failover = final.find(({ kind }) => kind === 'ha-failover')!;
  expect(failover.facts?.cause).toBe('network partition, node reset by its watchdog');
  const [low, high] = failover.dataLoss!.seconds!;
  expect(high - low).toBe(80);
});

test('a replica that such a node may have brought up to date unseen is not called old', () => {
  const { observations } = story('a lost node is there again while HA still fences it');
  const unseen = observations.filter(({ at, endpoint }) => at < T0 + 100 || !endpoint.endsWith('/replication'));
  const failover = finalNews(told(unseen)).find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
  expect(failover.dataLoss).toMatchObject({ seconds: [0, 257], orNewer: true });
});

test('a guest that HA takes on from its replica has lost what the replica lacked', () => {
  const { final } = story('a guest does not start from its replica and is taken on');
  const failover = final.find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
  expect(failover.dataLoss).toMatchObject({ basis: 'replication job 103-0 -> ovh3', seconds: [247, 257] });
});
