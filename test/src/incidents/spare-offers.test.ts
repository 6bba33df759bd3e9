import { expect, test } from 'vitest';
import { worded } from '../../../src/core/alerts/advice.ts';
import type { Incident } from '../../../src/core/alerts/incident.ts';
import { readSpareRecoveries, withSpareOffers } from '../../../src/incidents/spare-offers.ts';
import { drawnCard } from '../../support/fakes/wording.ts';
import { cardContext, news, of } from './failover/failover-samples.ts';

type Site = {
  advice?: string;
  namespace?: string;
  isSpareSilent?: boolean;
  isRecovered?: boolean;
  mayName?: boolean;
  alert?: object;
  atHome?: object;
  onSpare?: object;
};

function newsAt({ advice = 'reach-cluster', namespace = 'a', mayName = true, ...site }: Site) {
  const alert = {
    kind: 'cluster-blind',
    state: 'open',
    cluster: 'prod',
    news: [{ advice: { id: advice } }],
    ...site.alert,
  };
  const settings = (cluster: string) => ({ server: 'pbs', namespace: cluster === 'prod' ? 'a' : namespace });
  const memory = {
    remoteStorages: (cluster: string) => [{ id: 'pbs', type: 'pbs', takesBackups: true, settings: settings(cluster) }],
    isSilent: (cluster: string) => cluster === 'prod' || site.isSpareSilent === true,
    lastSeen: (cluster: string) =>
      ({
        guests:
          cluster === 'prod' || site.isRecovered
            ? [{ vmid: 101, name: 'wiki', status: 'running', ...(cluster === 'prod' ? site.atHome : site.onSpare) }]
            : [],
      }) as never,
  };
  return withSpareOffers(alert as unknown as Incident, { prod: {}, virt: {} }, memory, () => mayName).news[0];
}

test.each<[string, Site, string[]]>([
  ['another cluster reads its backups', {}, ['Recover on virt…']],
  ['the channel lacks that cluster’s alerts', { mayName: false }, ['Recover on another cluster…']],
  ['that one has another namespace', { namespace: 'b' }, []],
  ['that one is silent too', { isSpareSilent: true }, []],
  ['its guests run there already', { isRecovered: true }, []],
  ['they are only stopped there', { isRecovered: true, onSpare: { status: 'stopped' } }, ['Recover on virt…']],
  ['another guest runs there under that number', { isRecovered: true, onSpare: { name: 'db' } }, ['Recover on virt…']],
  ['none of its guests ran', { atHome: { wasRunning: false } }, []],
  ['it answers again', { alert: { state: 'resolved' } }, []],
  ['it only refuses the token', { advice: 'renew-token' }, []],
])('the buttons of a silent cluster’s alert, if %s', (_, site, labels) => {
  expect(newsAt(site)?.offers?.map(({ label }) => label) ?? []).toEqual(labels);
});

test('a channel without the spare’s alerts reads nothing of it', () => {
  expect(newsAt({ mayName: false })?.advice?.further?.join()).not.toContain('virt');
});

const silence = of({
  ...news({ kind: 'cluster-blind', phase: 'opens', incident: 'blind' }),
  ...worded('NO ANSWER', ['Its guests may be down.'], { id: 'reach-cluster', says: 'check the power.', needs: [] }),
});

test.each<[string, string, string, number, boolean]>([
  ['a recovery on a spare is done', 'done', 'off', 0, true],
  ['it still runs', 'running', 'off', 0, true],
  ['it has failed, but a guest has arrived', 'failed', 'off', 101, true],
  ['it has failed without any', 'failed', 'off', 0, false],
  ['it was for another cluster', 'done', 'other', 101, false],
])('the alert of a lost host says first how it may be started, if %s', async (_, state, lost, arrived, isSaid) => {
  const probe = { kind: 'guest-restored', lostIn: { cluster: lost, nodes: ['virt1'] } };
  const request = { id: 'r1', cluster: 'spare', state, plan: { steps: [{ probe }], guests: [{ vmid: 101 }] } };
  const parts = { store: { requests: async () => [request] }, lastSeen: () => ({ guests: [{ vmid: arrived }] }) };
  const spareRecoveries = await readSpareRecoveries(parts as never, [silence]);
  const lines = JSON.stringify(drawnCard(silence, { ...cardContext, spareRecoveries }).lines);
  expect(/^.{0,20}Start virt1 only with the guests’ network unplugged.*Root’s line.*request r1/.test(lines)).toBe(
    isSaid,
  );
  expect(lines.includes('check the power')).toBe(!isSaid);
});
