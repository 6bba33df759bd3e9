import { expect, test } from 'vitest';
import { type Case, PolledCluster } from '../alert-state.ts';

const ASKED = 'ssh:ovh1/receives';
const WAITING = { receives: [{ vmid: 201, volume: 'local-zfs:vm-201-disk-0' }] };

test.each<Case>([
  ['it still waits', (c) => c.sees(ASKED, WAITING), 'stays open'],
  ['the node does not answer', (c) => c.sees(ASKED, undefined, 0), 'stays open'],
  ['the answer cannot be read', (c) => c.sees(ASKED, {}), 'stays open'],
  ['another node has none', (c) => c.sees('ssh:ovh2/receives', { receives: [] }), 'stays open'],
  ['it is gone, perhaps with a rollback', (c) => c.sees(ASKED, { receives: [] }), 'no longer seen'],
])('the alert of an unfinished receive, when %s', (_, happens, alertState) => {
  const cluster = new PolledCluster().lists([{}]).sees(ASKED, WAITING);
  expect(cluster.last('receive/ovh1/201').severity).toBe('critical');
  happens(cluster.waits(60));
  expect(cluster.alertState('receive/ovh1/201')).toBe(alertState);
});
