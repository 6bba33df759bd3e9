import { expect, test } from 'vitest';
import { coverNamedSubject } from '../../../../handlers/alert/silences/named-subject.ts';
import { planContext } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

function silenceFormerNode(kind: string) {
  const news = { kind, severity: 'error', phase: 'opens', incident: 'x/old', node: 'old', guests: [{ vmid: 104 }] };
  const alert = { id: 'a1', state: 'open', openedAt: 0, news: [news] };
  const monitored = { lastSeen: async () => undefined, alerts: { list: async () => [alert] } };
  return coverNamedSubject({ node: 'old' } as never, { ...planContext(fourNodes()), monitored } as never);
}

test('a node that is no member can be silenced by its name only while it has left guests behind', async () => {
  expect((await silenceFormerNode('guest-down')).records).toMatchObject([{ scope: { node: 'old' } }]);
  await expect(silenceFormerNode('zfs-degraded')).rejects.toMatchObject({ failure: { kind: 'not-found' } });
});
