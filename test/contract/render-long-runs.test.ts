import { describe, expect, test } from 'vitest';
import { renderEmbedMessage } from '../../adapters/discord/render.ts';
import { renderCard } from '../../adapters/slack/render.ts';
import { render } from '../../adapters/web/render.ts';
import type { Card } from '../../src/core/chat/card.ts';
import type { ChangeCommand } from '../../src/core/commands/command.ts';
import type { RequestRecord, StepRecord } from '../../src/core/plans/request.ts';
import { takeOutBlocks } from '../../src/core/text/folded.ts';
import { requestCard } from '../../src/requests/cards/cards.ts';

const moves = Array.from({ length: 500 }, (_, n) => ({
  name: `move-${n}`,
  says: `Moving CT ${1000 + n} guest to ovh3`,
  call: { method: 'POST' },
  byHand: [`ssh root@ovh3 pct unlock ${1000 + n}`],
  probe: { kind: 'guest-moved' },
}));
const SCRIPT = `#!/bin/sh\n${'echo one more line\n'.repeat(900)}reboot`;
const offers = [{ label: 'Go on with the rest', command: 'node update', options: {} }];

/** The eighth step has failed, and the 490th runs. */
function cardOf(more: Partial<RequestRecord>) {
  const plan = {
    title: 'Update 4 nodes',
    target: { kind: 'cluster', id: 'off', name: 'off' },
    steps: more.state === 'waiting' ? [] : moves,
    risks: [],
    observations: [],
    intent: {},
  };
  const actor = { platform: 'web', id: 'alice' };
  const request = { id: 'k3f2bqsj', cluster: 'off', requester: 'alice', actor, fingerprint: 'f1', plan, expiresAt: 1 };
  const states: Record<number, string> = { 7: 'failed', 489: 'intent' };
  const steps = moves.slice(0, 490).map((step, n) => ({ ...step, note: '', state: states[n] ?? 'done' }));
  const command = {
    preview: () => ({ title: plan.title, tone: 'plain', code: [SCRIPT] }),
    progress: () => ({ lines: ['To go on with the rest: node update ovh4'], offers }),
  };
  return requestCard({ ...request, options: {}, votes: [], left: [], note: '', ...more } as unknown as RequestRecord, {
    command: command as unknown as ChangeCommand,
    requester: 'alice',
    nameOf: (id) => id,
    approvers: () => 'Oscar',
    zone: 'UTC',
    now: 0,
    root: '/pve ',
    verdict: { needs: [], why: '' },
    steps: steps as unknown as StepRecord[],
    log: `copied 3 GiB ${'.'.repeat(900)}`,
  });
}

describe.each<[string, (card: Card) => unknown]>([
  ['Slack', (card) => renderCard(card).blocks],
  ['Discord', renderEmbedMessage],
  ['the web page', render],
])('on %s, the card of a run of 500 guests', (_, draw) => {
  const shown = (card: Card) => JSON.stringify(draw({ ...card, files: [] }));

  test('shows the newest steps, the failed one, the log and Stop', () => {
    const text = shown(cardOf({ state: 'running' }));
    for (const words of ['✗ Moving CT 1007', '✓ Moving CT 1488', '… Moving CT 1489', 'copied 3 GiB', 'Stop here'])
      expect(text).toContain(words);
  });

  test('keeps its cause, its offer and its commands when it fails, and has the rest in a file', () => {
    const note = ['No space left', ...moves.map(({ says }) => `${says}: not tried`)].join('\n');
    const left = moves.flatMap(({ byHand }) => byHand);
    const card = cardOf({ state: 'failed', note, left });
    for (const words of ['No space left', 'node update ovh4', 'clear it by hand', 'shortened'])
      expect(shown(card)).toContain(words);
    expect(takeOutBlocks(card.details ?? []).code).toEqual(left);
    expect(card.offers).toEqual(offers);
    for (const whole of [note, left.join('\n')]) expect(card.files?.[0]?.text).toContain(whole);
  });
});

test('the web page offers a long script as a file', () => {
  expect(render(cardOf({ state: 'waiting' })).files?.[0]?.text).toContain(SCRIPT);
});
