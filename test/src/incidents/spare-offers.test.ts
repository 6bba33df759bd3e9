import { expect, test } from 'vitest';
import type { Incident } from '../../../src/core/alerts/incident.ts';
import { withSpareOffers } from '../../../src/incidents/spare-offers.ts';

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
