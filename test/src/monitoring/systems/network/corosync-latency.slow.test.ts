import { expect, test } from 'vitest';
import { type Answers, NetworkDriver } from './network-driver.ts';
import { NODES } from './sample-answers.ts';

test('a slow corosync link is posted and does not flap; a cut one is only shown', () => {
  const cluster = new NetworkDriver(NODES);
  const link =
    (microseconds: number, cut = 0): Answers =>
    (_, question) =>
      question === 'corosync' ? [{ link: 1, cut, microseconds }] : undefined;
  expect(cluster.lives(12, link(9000, 1))).toEqual([]);
  expect(cluster.report('network')).toMatchObject({
    state: 'Corosync link 1 DOWN',
    advice: [{ key: 'network/corosync/1/latency' }],
  });
  expect(cluster.lives(12, link(14_000))).toEqual(['Corosync link 1 SLOW: over 10 ms']);
  expect(cluster.lives(2, link(9000))).toEqual([]);
  expect(cluster.lives(1, link(400))).toEqual(['Corosync link 1 is no longer slow']);
});

test('a slow corosync link is not called fast because its node died, which is a trouble of the nodes', () => {
  const cluster = new NetworkDriver(NODES);
  const answers: Answers = (node, question) =>
    question === 'corosync' ? [{ link: 1, cut: 0, microseconds: node === 'n3' ? 14_000 : 400 }] : undefined;
  cluster.lives(12, answers);
  cluster.offline = ['n3'];
  expect(cluster.lives(2, answers)).toEqual(['No longer seen: Corosync link 1 at n3; it is not slow elsewhere']);
  expect(cluster.report('nodes')?.troubles).toMatchObject([{ key: 'nodes/unreachable', severity: 'error' }]);
});
