import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { NEWS_KINDS, type News, type NewsKind } from '../../../src/core/alerts/news.ts';
import { groupOfKind, isForDailyReport } from '../../../src/incidents/kinds.ts';
import { type Alerting, openAlerting, textOf } from '../../src/incidents/alerts-without-chat.ts';
import { withWording } from '../../support/fakes/wording.ts';

/** The four rules of alerts, held against every kind of news. A new kind is tested without a line more. */

let alerting: Alerting;
beforeAll(async () => {
  alerting = await openAlerting();
});
afterEach(() => alerting.forget());
afterAll(() => alerting.close());

/** Trouble of that kind with the thing of that name. Its title names it, as detectors do. */
const trouble = (kind: NewsKind, thing: string, more: Partial<News> = {}): News =>
  withWording({
    kind,
    severity: 'critical',
    cluster: 'off',
    incident: `thing/${thing}`,
    phase: 'opens',
    at: alerting.seconds(),
    text: `Trouble with ${thing}\nNext: look at it.`,
    ...more,
  });
const later = (kind: NewsKind, more: Partial<News>) => trouble(kind, 'alpha', { phase: 'goes-on', ...more });
const end = (kind: NewsKind, more: Partial<News> = {}) =>
  trouble(kind, 'alpha', { phase: 'ends', severity: 'info', text: 'alpha', ...more });
const once = (words: string) => [expect.stringContaining(words)];

const { digest = [], alerts = [] } = Object.groupBy(NEWS_KINDS, (kind) =>
  isForDailyReport({ kind, phase: 'opens' } as News) ? 'digest' : 'alerts',
);

test.each(digest)('%s waits for the daily report', async (kind) => {
  await alerting.hears(trouble(kind, 'alpha'));
  expect(alerting.told()).toEqual({ chat: [], phone: [] });
});

describe.each(alerts)('%s', (kind) => {
  test('notifies when it is worse, holds a new part or asks for another step, and is silent when it only goes on', async () => {
    await alerting.hears(trouble(kind, 'alpha', { severity: 'warning' }));
    expect(alerting.told()).toEqual({ chat: once('alpha'), phone: [] });
    await alerting.passes(5);
    await alerting.hears(
      later(kind, { severity: 'warning', text: 'Trouble with alpha, for 5 min\nNext: look at it.' }),
    );
    expect(alerting.told()).toEqual({ chat: [], phone: [] });

    await alerting.passes(600);
    await alerting.hears(
      later(kind, { severity: 'warning', parts: ['leg'], text: 'And with its leg\nNext: look at it.' }),
    );
    expect(alerting.told()).toEqual({ chat: once(': And with its leg'), phone: [] });

    await alerting.acknowledges();
    await alerting.passes(1);
    await alerting.hears(later(kind, { parts: ['leg'], text: 'alpha is down\nNext: look at it.' }));
    expect(alerting.told()).toEqual({ chat: once('WORSE: alpha is down'), phone: once('alpha is down') });

    await alerting.acknowledges();
    await alerting.passes(1);
    await alerting.hears(later(kind, { parts: ['leg'], text: 'alpha is down\nNext: pull the plug.' }));
    expect(alerting.told()).toEqual({ chat: once('pull the plug'), phone: once('pull the plug') });
  });

  test('a second one is told by itself, and no acknowledgement covers it, even where the cause is the same', async () => {
    await alerting.hears(trouble(kind, 'alpha', { cause: 'rain' }));
    await alerting.passes(1);
    alerting.told();
    await alerting.hears(trouble(kind, 'beta', { cause: 'snow' }));
    expect(alerting.told()).toEqual({ chat: once('beta'), phone: once('beta') });
    expect(await alerting.open()).toHaveLength(2);

    await alerting.acknowledges();
    await alerting.passes(1);
    await alerting.hears(trouble(kind, 'gamma', { cause: 'rain' }));
    expect(alerting.told()).toEqual({ chat: once('gamma'), phone: once('gamma') });
  });

  test('is resolved only by proof', async () => {
    await alerting.hears(trouble(kind, 'alpha'), trouble(kind, 'beta'));
    await alerting.passes(1);
    await alerting.hears(end(kind, { incident: 'thing/beta' }));
    const [open, ...others] = await alerting.open();
    expect([open?.news[0]?.incident, others]).toEqual(['thing/alpha', []]);
    await alerting.hears(end(kind, { unseen: true }));
    const card = await alerting.incidents.card(await alerting.incidents.get(open!.id));
    // A receive that vanishes may have done its harm, so that alert stays.
    const [title, tone] =
      kind === 'unfinished-receive'
        ? [/^Disk may have been ROLLED BACK/, 'bad']
        : [/^No longer seen: .*alpha/, 'plain'];
    expect(card).toMatchObject({ title: expect.stringMatching(title), tone });
    expect(textOf(card)).not.toMatch(/resolved/i);
  });

  test('does not ask to start a node that must stay off', async () => {
    const rescue = [{ job: '502-0', returns: 'proxmox' }];
    const guest = { vmid: 502, name: 'shop' };
    const ofNode = { incident: 'node/proxmox', node: 'proxmox' };
    await alerting.hears(
      trouble('node-lost', 'proxmox', ofNode),
      trouble('ha-failover', 'proxmox', {
        ...ofNode,
        phase: 'goes-on',
        guest,
        from: 'proxmox',
        to: 'backup',
        facts: { rescue },
      }),
    );
    await alerting.passes(1);
    alerting.told();
    await alerting.hears(
      trouble(kind, 'alpha', {
        text: 'Trouble with alpha',
        advice: { id: 'start', says: 'bring back proxmox.', needs: ['proxmox'] },
      }),
    );
    const { chat, phone } = alerting.told();
    expect({ chat, phone }).toEqual({
      chat: once('do not start or reconnect proxmox'),
      phone: once('do not start or reconnect proxmox'),
    });
    expect([...chat, ...phone].join()).not.toContain('bring back');
    await alerting.passes(10);
    await alerting.hears(
      trouble(kind, 'beta', { node: 'pve', cause: 'snow', text: 'Trouble with beta\nNext: start it in Proxmox.' }),
    );
    expect(alerting.told().chat).toEqual(once('Next: start it in Proxmox.'));
  });

  // Each node, and the quorum, has a thread of its own.
  if (groupOfKind(kind) === undefined) return;
  test('a storm with one cause is one card and one call', async () => {
    for (const thing of ['alpha', 'beta', 'gamma', 'delta', 'epsilon']) {
      await alerting.hears(trouble(kind, thing, { cause: 'rain' }));
      await alerting.passes(2);
    }
    expect(alerting.told()).toEqual({ chat: once('alpha'), phone: once('alpha') });
  });
});
