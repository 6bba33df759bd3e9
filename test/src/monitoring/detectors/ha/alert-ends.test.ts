import { expect, expectTypeOf, test } from 'vitest';
import type { Course, Detector, News } from '../../../../../src/core/alerts/news.ts';
import { nodeUpSince } from '../../../../../src/incidents/failover/alert-copies.ts';
import { blankDetectorMemory, detectNews } from '../../../../../src/monitoring/detectors/index.ts';
import { lose, powerLoss, recover, three } from '../../node-timelines.ts';
import { Timeline } from '../../timeline.ts';

/** How alerts of HA and nodes end, and where the disks of a guest are that cannot start. */

function newsOf({ observations }: Timeline): readonly News[] {
  const memory = blankDetectorMemory('off');
  return observations.flatMap((one) => detectNews(memory, one).news);
}
const lastOf = (line: Timeline, incident: string) =>
  newsOf(line).findLast((one) => one.incident === incident && !one.kind.startsWith('replication-'));
const inError = (line: Timeline) => line.service('ct:103', { crm: 'error', state: 'error' });
const NO_DATASET = "zfs error: cannot open 'rpool/data/subvol-103-disk-0': dataset does not exist";

test('an HA error is resolved only when the guest runs, and is no longer seen when it is removed from HA', () => {
  const disabled = () =>
    inError(three().until(60)).until(120).service('ct:103', { crm: 'stopped', state: 'disabled', request: 'disabled' });
  expect(lastOf(disabled().until(300), 'ha/ct:103')?.phase).toBe('opens');
  expect(lastOf(disabled().until(1200), 'ha/ct:103')).toMatchObject({ phase: 'ends', unseen: true });
  const mended = disabled().until(300).service('ct:103', { crm: 'started', state: 'started', request: 'started' });
  expect(lastOf(mended.until(330), 'ha/ct:103')).toMatchObject({ phase: 'ends' });
  expect(lastOf(mended, 'ha/ct:103')?.unseen).toBeUndefined();
  const removed = inError(three().until(60)).until(120);
  delete removed.services['ct:103'];
  expect(lastOf(removed.until(180), 'ha/ct:103')).toMatchObject({
    unseen: true,
    text: expect.stringMatching(/removed/),
  });
});

test('a failed node that is taken out of the cluster is no longer seen', () => {
  const line = powerLoss(three());
  delete line.nodes['ovh2'];
  expect(lastOf(line.until(420), 'node/ovh2')).toMatchObject({ phase: 'ends', unseen: true });
});

test('a failover to a node without a copy names the good one although no config was read, and the node once it is up', () => {
  const line = lose(new Timeline().guest(103, 'robotoff', 'ovh2', { target: 'ovh1' })).until(180);
  recover(line, 'ovh2', 'ovh3');
  inError(line.until(200)).until(260);
  const failed = () => newsOf(line).findLast(({ kind }) => kind === 'ha-failover-failed');
  expect(failed()?.text).toContain('no disks on ovh3. ovh1 has a copy (103-0), and ovh2 has the disks themselves.');
  line.node('ovh2', { up: true, state: 'online' }).until(400);
  expect(failed()?.facts?.['missingDisks']).toMatchObject({ from: 'ovh2', fromIsUp: true });
});

test.each([
  ['before', 130],
  ['after', 70],
])('a guest that left a living node says where its disks are, when its start task is read %s HA gives up', (_, at) => {
  const line = new Timeline().guest(103, 'robotoff', 'ovh2', { target: 'ovh1' }).until(40);
  line.service('ct:103', { state: 'starting' }).until(50);
  line.service('ct:103', { node: 'ovh3' }).until(70).task('vzstart', 'ovh3', 103, 'root@pam', NO_DATASET);
  const { text } = lastOf(inError(line.until(at)).until(200), 'ha/ct:103')!;
  expect(text).toContain('no disks on ovh3. ovh1 has a copy (103-0), and ovh2 has the disks themselves.');
  expect(text).toContain('Next: give it back to ovh2, which is up: {root}ct recover vmid:103 target:ovh2');
});

test('a failover that is found only when its node is up again says so, and ends by itself', () => {
  const line = three().until(60);
  const start = line.at - 60;
  line.at = start + 900;
  line.service('ct:103', { node: 'ovh3' });
  line.task('vzstart', 'ovh3', 103, 'root@pam', 'OK', start + 400);
  const ofNode = () => newsOf(line).filter(({ incident }) => incident === 'node/ovh2');
  line.until(1000);
  expect(ofNode().map(({ kind, phase }) => `${kind} ${phase}`)).toEqual([
    'ha-failover goes-on',
    'node-back goes-on',
    'replication-followup-of-failover note',
  ]);
  expect(nodeUpSince({ news: ofNode() })).toBeDefined();
  expect(lastOf(line.until(1600), 'node/ovh2')).toMatchObject({
    phase: 'ends',
    text: expect.stringMatching(/at most/),
  });
});

test.each([
  ['running', true],
  ['stopped', false],
])('the advice for a %s guest in HA error says whether it stops the guest', (status, warns) => {
  const memory = blankDetectorMemory('off');
  const news = inError(three().until(60))
    .until(120)
    .observations.flatMap((one) => {
      Object.assign(memory.world.guests, { 103: { vmid: 103, node: 'ovh2', tags: [], status } });
      return detectNews(memory, one).news;
    });
  expect(news.find(({ kind }) => kind === 'service-error')?.text.includes('disabled stops it')).toBe(warns);
});

test('an end that does not say how does not compile', () => {
  expectTypeOf({ phase: 'ends' } as const).not.toExtend<Course>();
  expectTypeOf<ReturnType<Detector['readAnswer']>[number]>().toExtend<Course>();
});
