import { expect, test } from 'vitest';
import { chooseCluster } from '../../../../src/chat/targets/choose-cluster.ts';
import { commandNamed } from '../../../support/commands/call-command.ts';
import { orRefusal } from '../../../support/commands/outcomes.ts';

// biome-ignore format: this is a table
test.each([
  ['a button that crosses clusters works for somebody who sees the other', true, ['prod', 'spare'], /^spare$/],
  ['it does not name a cluster to somebody who may not see it', true, ['prod'], /^(?!.*spare).*may not see here/s],
  ['anything else stays in the cluster of its channel', false, ['prod', 'spare'], /channel/],
])('in the channel of a cluster, %s', async (_, isCrossing, visible, expected) => {
  const parts = {
    clusters: new Map([['prod', {}], ['spare', {}]]),
    config: { clusters: { prod: { channels: ['C1'] }, spare: { channels: ['C2'] } } },
    planning: { visibleClusters: () => visible },
  };
  const parsed = { command: commandNamed('ct shutdown'), options: { vmid: '101', cluster: 'spare' } };
  const asker = { person: {}, place: { platform: 'slack', channel: 'C1' }, isCrossing };
  const choose = async () => (await chooseCluster(parsed as never, asker as never, parts as never)).cluster;
  expect(await orRefusal(choose, ({ message }) => message)).toMatch(expected);
});
