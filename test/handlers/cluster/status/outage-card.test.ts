import { expect, test } from 'vitest';
import { nextStep } from '../../../../src/core/alerts/advice.ts';
import type { AlertReader, Incident } from '../../../../src/core/alerts/incident.ts';
import { NO_ORDERS } from '../../../../src/core/alerts/keep-off.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import type { ShownOutcome } from '../../../../src/core/alerts/outcome.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { noAlerts, summaryOf } from '../../../support/commands/call-command.ts';
import { fourNodes, NOW, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import { withWording } from '../../../support/fakes/wording.ts';
import { closedCard } from '../../../support/platforms/closed-card.ts';

const world = () => withNodesOff(fourNodes(), 'ovh1');
const onOvh1 = fourNodes().guests.filter(({ node, status }) => node === 'ovh1' && status === 'running');
const others = fourNodes().guests.filter(({ node }) => node !== 'ovh1');

function alertOf(id: string, said: Pick<News, 'kind' | 'severity' | 'incident' | 'text'> & Partial<News>): Incident {
  const { kind, severity, incident: key } = said;
  const news = [withWording({ cluster: 'off', phase: 'opens', ...said })];
  return {
    id,
    cluster: 'off',
    key,
    kind,
    severity,
    state: 'open',
    news,
    openedAt: 0,
    changedAt: 0,
    reminders: 0,
    flaps: 0,
  };
}

const OPEN = [
  alertOf('4r9kr', {
    kind: 'node-lost',
    severity: 'critical',
    incident: 'node/ovh1',
    text: 'Node UNREACHABLE: ovh1',
    guests: onOvh1,
  }),
  alertOf('rep1c', {
    kind: 'replication-failed',
    severity: 'error',
    incident: 'replication/104-0',
    text: 'Replication FAILED: 104-0',
    to: 'ovh1',
  }),
  alertOf('n0job', {
    kind: 'backup-not-covered',
    severity: 'warning',
    incident: 'backup-coverage',
    text: `${others.length} guests have no backup job`,
    guests: others,
  }),
];

const outcomesIn = (state: 'bad' | 'unknown'): ShownOutcome[] =>
  onOvh1.map((guest) => ({
    question: 'guest-runs',
    guest,
    node: 'ovh1',
    state,
    why: 'its node is away',
    lastSuccessAt: NOW / 1000 - 300,
    alert: '4r9kr',
  }));

const STEP = nextStep({ id: 'may-rejoin', says: 'ovh1 may be started or reconnected now.', needs: ['ovh1'] });

function statusBeside(more: Partial<AlertReader> = {}, site = world()) {
  const alerts: AlertReader = {
    ...noAlerts,
    list: async () => OPEN,
    card: async ({ news }) => ({ title: news[0]!.text, tone: 'plain', lines: [STEP] }),
    outcomes: async () => outcomesIn('bad'),
    ...more,
  };
  return summaryOf('cluster status', {}, site, { alerts });
}

test('in an outage, status names the node, the guests that are down and the alert, and folds what follows', async () => {
  const card = await statusBeside();
  await expect(closedCard(card)).toMatchFileSnapshot('../../../fixtures/golden/cards/status-in-an-outage.txt');
  expect(card.details?.map(cardTextAsString)).toEqual(
    expect.arrayContaining(['Replication FAILED: 104-0', 'ovh1: UNREACHABLE']),
  );
});

test.each<[string, Partial<Card>]>([
  ['has no step', { lines: [] }],
  ['has lines for root', { code: ['pvecm expected 1'] }],
  ['says how to keep the lost changes', { lines: [nextStep({ id: 'keep-off', says: 'keep them.', needs: [] })] }],
])('where the alert %s, the step is to see it', async (_, more) => {
  const { lines = [] } = await statusBeside({
    card: async () => ({ title: 'a', tone: 'bad', lines: [STEP], ...more }),
  });
  expect(lines.map(cardTextAsString).filter((line) => line.startsWith('Next'))).toEqual(['Next: see alert 4r9kr.']);
});

test('guests of a node that is not fenced yet are not called down', async () => {
  const { title, tone, lines = [] } = await statusBeside({ outcomes: async () => outcomesIn('unknown') });
  expect([title, tone]).toEqual([expect.stringMatching(/^ovh1 UNREACHABLE, \d guests? UNKNOWN/), 'warning']);
  expect(cardTextAsString(lines[0]!)).toMatch(/^These may still run, or be down: /);
});

test('an order to keep the node off is the first line', async () => {
  const orders = async () => ({ ...NO_ORDERS, keepOff: [{ node: 'ovh1', alert: '4r9kr', isSoon: false }] });
  expect(cardTextAsString((await statusBeside({ orders })).lines![0]!)).toMatch(/^Do not start or reconnect ovh1/);
});

test('a node that is off in its maintenance window is no outage', async () => {
  const window = { source: 'silence', node: 'ovh1', reason: 'new fans', since: NOW, until: NOW + 3_600_000 } as const;
  const card = await statusBeside({ exceptions: async () => [window], outcomes: async () => [] });
  expect([card.title, card.tone]).toEqual([expect.stringContaining('3 of 4 nodes up'), 'warning']);
});

// biome-ignore format: this is a table
test.each<[string, Partial<News>, string[]]>([
  ['HA’s error', { kind: 'service-error', guest: { vmid: 103 } }, ['Replication FAILED: 103-0']],
  ['the failing job', { kind: 'replication-failed', jobId: '103-0' }, ['HA ct:103']],
  ['another job', { kind: 'replication-failed', jobId: '104-0' }, ['HA ct:103', 'Replication FAILED: 103-0']],
])('beside an alert about %s, status has its own words only for the rest', async (_, said, own) => {
  const site = fourNodes();
  site.services = [{ sid: 'ct:103', node: 'ovh1', crmState: 'error', state: 'error' }];
  site.states = [{ ...site.states[0]!, id: '103-0', failCount: 3, error: 'No route to host' }];
  const alert = alertOf('a1', { kind: 'service-error', severity: 'error', incident: 'one', text: 'The alert', ...said });
  const { lines = [], tone } = await statusBeside({ list: async () => [alert], outcomes: async () => [] }, site);
  const found = lines.map(cardTextAsString).flatMap((line) => /^HA ct:103|^Replication FAILED: 103-0/.exec(line) ?? []);
  expect([tone, found]).toEqual(['warning', own]);
});
