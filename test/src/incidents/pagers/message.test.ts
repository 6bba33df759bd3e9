import { expect, test } from 'vitest';
import { adviceLines } from '../../../../src/core/alerts/advice.ts';
import { adviceToGoOnAlone } from '../../../../src/core/cluster/regain-quorum.ts';
import { recoverOrRejoin } from '../../../../src/incidents/failover/lost-changes.ts';
import { buildPagerMessage } from '../../../../src/incidents/pagers/message.ts';
import { fitMessage } from '../../../../src/incidents/pagers/services/text.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, moved, news, of, T } from '../failover/failover-samples.ts';

test('a pager is not told "Resolved" of a failover whose guest never started again', () => {
  const failed = moved(103, 'robotoff', T, { kind: 'ha-failover-failed', endedAt: undefined, facts: {} });
  const incident = of(failed, news({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh2 is back' }));
  const call = { state: 'ok', round: 0, count: 2 } as const;
  const page = buildPagerMessage({ pager: 'phone', incident, call, card: drawnCard(incident, cardContext), root: '' });
  expect(page.title).toBe('ovh2 is back, 103 robotoff NOT started again');
});

test('each step keeps its own line, and none is cut for the lines above it', () => {
  const advice = adviceToGoOnAlone('pve1', [{ name: 'pve2', online: false }]);
  const lines = [...Array.from({ length: 9 }, () => 'x'.repeat(500)), ...adviceLines(advice)];
  const card = { title: 'No quorum', tone: 'bad', lines } as const;
  const call = { state: 'alerting', round: 0, count: 1 } as const;
  const page = fitMessage(buildPagerMessage({ pager: 'phone', incident: of(news({})), call, card, root: '/pve ' }));
  expect(page.lines).toContain('(2) Run as root on pve1: pvecm expected 1');
  expect(page.lines.slice(-2)).toEqual([
    expect.stringMatching(/^\(3\) .* and how\.$/),
    expect.stringMatching(/^A reboot/),
  ]);
  expect(page.footer).toMatch(/more lines/);
});

test('a step whose command is only on a button gets that command', () => {
  const says = recoverOrRejoin('ovh2', [{ vmid: 104, name: 'db' }], 'ovh2 may be started.');
  const card = { title: 'Failover', tone: 'bad', lines: adviceLines({ id: 'may-rejoin', says, needs: [] }) } as const;
  const call = { state: 'alerting', round: 0, count: 1 } as const;
  const page = buildPagerMessage({ pager: 'phone', incident: of(news({})), call, card, root: '/pve ' });
  expect([page.lines[1], page.stepIndices]).toEqual(['In chat: /pve recover ovh2', [0, 1]]);
});
