import { expect, test } from 'vitest';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { incidentOffers } from '../../src/incidents/card.ts';
import { drawnCard } from '../support/fakes/wording.ts';
import { failover, moved, news, of, scene, T, unreachable } from './failover-samples.ts';

/** The card of a failover: who is down, what was lost, and how to keep what the failed node still has. */

test('a failover says who is down, who runs where, what was lost, and what the return of the node deletes', () => {
  const { title, lines, details, tone } = drawnCard(failover, scene);
  expect(tone).toBe('bad');
  expect(title).toBe('Failover from ovh2: 117 wiki DOWN, 103 robotoff and 110 metabase run on ovh3');
  expect(lines).toEqual([
    '103 robotoff lost up to 3 min 46 s of changes.',
    '110 metabase lost up to 3 min 41 s of changes.',
    'Only ovh2 may still have them.',
    'Next: keep ovh2 OFF. When it starts, replication deletes them.',
    'If it must start: first disable replication 103-0, 110-0.',
  ]);
  expect(details).toEqual([
    '103 robotoff was down 2 min 3 s',
    '110 metabase was down 2 min 3 s',
    'Not managed by HA, not started elsewhere: 117 wiki',
    'ovh2: unreachable since 13:41:21, fenced 13:43:21 CET',
    'Started from replica: 103 as of 13:37:45 CET, 110 as of 13:37:50 CET',
  ]);
  expect(incidentOffers(failover, scene, () => true).map(({ label }) => label)).toEqual([
    'Disable replication 103-0',
    'Disable replication 110-0',
    'Acknowledge',
    'Snooze 1 h…',
    'Snooze until morning…',
  ]);
});

test('a node that is up again before its guests run elsewhere is not told to be kept off', () => {
  const up = { ...unreachable, phase: 'goes-on' as const, facts: { stillDown: [], up: T + 90 } };
  const { lines = [], title } = drawnCard(of(...failover.news, up), scene);
  expect(lines.slice(-2)).toEqual([
    'Only ovh2 may still have them. It is up since 13:42:51 CET: replication deletes them within 1 min.',
    'Next: disable replication 103-0, 110-0 NOW.',
  ]);
  expect(`${title}${lines.join()}`).not.toMatch(/keep ovh2 OFF|117/);
});

test('the button asks what somebody saw, unless HA has fenced the node since it was last there', () => {
  const button = (...all: Parameters<typeof of>) =>
    incidentOffers(of(...all), scene, () => true).find(({ command }) => command === 'ct recover');
  const down = { stillDown: [{ vmid: 117, type: 'lxc' as const, name: 'wiki' }] };
  const fenced = news({ startedAt: T, facts: { ...down, state: 'fenced', fencedAt: T + 120 } });
  expect(button(fenced)).toMatchObject({ label: 'Start 117 elsewhere', options: { vmid: '117' } });
  const back = news({ kind: 'node-back', startedAt: T, endedAt: T + 300, facts: { up: T + 300 } });
  const again = news({ startedAt: T + 400, facts: { ...down, state: 'lost' } });
  expect(button(fenced, back, again)).toMatchObject({
    label: 'Start 117 elsewhere…',
    options: { vmid: '117', seen: '' },
  });
});

test('a job that was disabled is out of danger, and so is its button', () => {
  const disabled = new Set(['103-0']);
  const { lines } = drawnCard(failover, { ...scene, disabled });
  expect(lines).toContain('Disabled: 103-0. What ovh2 has of them is kept.');
  expect(lines).toContain('If it must start: first disable replication 110-0.');
  expect(incidentOffers(failover, { ...scene, disabled }, () => true)[0]).toMatchObject({
    label: 'Disable replication 110-0',
  });
});

test('a guest that HA takes home deletes the lost changes, whether its job is disabled or not, and the card says so', () => {
  const facts = { rescue: [{ job: '103-0', returns: 'ovh2' }], failback: true };
  const goesHome = of(unreachable, moved(103, 'robotoff', T - 216, { facts }));
  expect(drawnCard(goesHome, scene).lines).toContain(
    'If it must start: first disable replication 103-0 and the HA failback of 103.',
  );
  expect(drawnCard(goesHome, { ...scene, disabled: new Set(['103-0']) }).lines).toContain(
    'Disabled: 103-0, but the HA failback of 103 deletes them too: stop it as well.',
  );
  const buttons = (since: object) =>
    incidentOffers(goesHome, { ...scene, ...since }, () => true).map(({ label }) => label);
  expect(buttons({}).slice(0, 2)).toEqual(['Disable replication 103-0', 'Stop failback of 103']);
  const since = { disabled: new Set(['103-0']), failbackOff: new Set([103]) };
  expect(drawnCard(goesHome, { ...scene, ...since }).lines).toContain(
    'Disabled: 103-0. What ovh2 has of them is kept.',
  );
  expect(buttons(since)[0]).toBe('Acknowledge');
});

test('when the node is back, the card asks to stop a failback that would delete what is kept, and knows when it came to that', () => {
  const facts = { rescue: [{ job: '103-0', returns: 'ovh2' }], failback: true };
  const back = news({ kind: 'node-back', phase: 'ends', endedAt: T + 600, text: 'ovh2 is back, after 10 min' });
  const over = { ...of(unreachable, moved(103, 'robotoff', T - 216, { facts }), back), state: 'resolved' as const };
  const disabled = new Set(['103-0']);
  const lines = (more: object) => drawnCard(over, { ...scene, disabled, ...more }).lines;
  const buttons = (more: object) =>
    incidentOffers(over, { ...scene, disabled, ...more }, () => true).map(({ label }) => label);
  expect(lines({})).toContain('HA moves 103 there by itself. Next: stop its failback NOW.');
  expect(buttons({})).toEqual(['Stop failback of 103', 'Restore a file of 103…', 'Enable replication 103-0']);
  const failbackOff = new Set([103]);
  expect(buttons({ failbackOff })).toEqual(['Restore a file of 103…', 'Enable replication 103-0']);
  expect(lines({ failbackOff })).toContain('After that, allow the HA failback of 103 again.');
  const home = { movedBack: new Set([103]) };
  expect(lines(home)).toEqual(
    expect.arrayContaining([
      '103 moved back to ovh2, which deleted the lost changes there. 103-0 is still disabled.',
      'Next: {root}replication enable job:103-0',
    ]),
  );
  expect(buttons(home)).toEqual(['Enable replication 103-0']);
});

test('once nothing is kept any more, the card reminds of the failback that is still off, until somebody allows it again', () => {
  const facts = { rescue: [{ job: '103-0', returns: 'ovh2' }], failback: true };
  const back = news({ kind: 'node-back', phase: 'ends', endedAt: T + 600, text: 'ovh2 is back, after 10 min' });
  const over = { ...of(unreachable, moved(103, 'robotoff', T - 216, { facts }), back), state: 'resolved' as const };
  const enabled = { ...scene, disabled: new Set<string>(), failbackOff: new Set([103]) };
  expect(drawnCard(over, enabled).lines).toEqual(
    expect.arrayContaining([
      'HA failback of 103 is still OFF: HA does not move it home.',
      'Next: {root}ha set vmid:103 failback:yes',
    ]),
  );
  const offers = (since: typeof enabled) => incidentOffers(over, since, () => true);
  expect(offers(enabled)).toEqual([
    { label: 'Allow failback of 103', command: 'ha set', options: { vmid: '103', failback: 'yes' } },
  ]);
  expect(offers({ ...enabled, failbackOff: new Set() })).toEqual([]);
});

test('while the node is back and guests on it do not run, the card names them and starts them', () => {
  const facts = { stillDown: [{ vmid: 117, type: 'lxc' as const, name: 'wiki' }], state: 'up', up: T + 300 };
  const up = of(unreachable, moved(103, 'robotoff', T - 216), news({ startedAt: T, facts }));
  expect(drawnCard(up, scene).lines).toContain('ovh2 is back, but does not run yet: 117 wiki.');
  const offers = incidentOffers(up, { ...scene, disabled: new Set(['103-0']) }, () => true);
  expect(offers[0]).toMatchObject({ label: 'Start 117', command: 'ct start', options: { vmid: '117' } });
});

test('changes that were kept are still there when the node is back, and the card says where', () => {
  const back = news({ kind: 'node-back', phase: 'ends', endedAt: T + 600, text: 'ovh2 is back, after 10 min' });
  const over = { ...of(...failover.news, back), state: 'resolved' as const };
  const card = (...disabled: string[]) => drawnCard(over, { ...scene, disabled: new Set(disabled) });
  expect(card().title).toBe('Resolved: ovh2 is back after its failover');
  expect(card().lines).toContain(
    'ovh2 is up since 13:51:21 CET: the lost changes of 103, 110 can no longer be recovered.',
  );
  expect(card('103-0').title).toBe('ovh2 is back, replication 103-0 DISABLED');
  expect(card('103-0').lines).toEqual(
    expect.arrayContaining([
      'ovh2 is up since 13:51:21 CET: the lost changes of 110 can no longer be recovered.',
      'ovh2 has the lost changes of 103 until 103-0 runs or the guest moves there.',
      'Next: copy what you need from ovh2, then {root}replication enable job:103-0',
    ]),
  );
  expect(card('103-0', '110-0').lines?.join()).not.toContain('no longer');
  const buttons = (...disabled: string[]) =>
    incidentOffers(over, { ...scene, disabled: new Set(disabled) }, () => true).map(({ label }) => label);
  expect(buttons()).toEqual([]);
  expect(buttons('103-0')).toEqual(['Restore a file of 103…', 'Enable replication 103-0']);
});

test('what is not known, what failed and what was not lost is said as it is', () => {
  const unknown = { basis: 'no replica on ovh3', seconds: null } as const;
  const none = { basis: 'shared storage', seconds: [0, 0] as const };
  const { title, lines } = drawnCard(
    of(
      moved(103, 'a', T, { dataLoss: unknown }),
      moved(104, 'b', T, { dataLoss: none }),
      moved(105, 'c', T, { kind: 'ha-failover-failed', node: 'ovh3' }),
    ),
    scene,
  );
  expect(title).toBe('Failover from ovh2: 105 c DOWN, 103 a and 104 b run on ovh3');
  expect(lines?.slice(0, 3)).toEqual([
    '103 a: lost changes UNKNOWN (no replica on ovh3).',
    '104 b lost only what was not yet written to shared storage.',
    '105 c did not start on ovh3: under Datacenter → HA set it to disabled, fix the cause, then set it to started.',
  ]);
});

test('a replica that may be newer than the one that was seen is called so', () => {
  const dataLoss = {
    basis: 'replication job 103-0 -> ovh3',
    lastSync: T - 307,
    orNewer: true,
    seconds: [0, 317],
  } as const;
  const { lines, details } = drawnCard(of(unreachable, moved(103, 'robotoff', T - 307, { dataLoss })), scene);
  expect(lines).toContain('103 robotoff lost up to 5 min 17 s of changes.');
  expect(details).toContain('Started from replica: 103 as of 13:36:14 CET or newer');
});

test('sixty guests are a table and one line', () => {
  const card = drawnCard(of(...Array.from({ length: 60 }, (_, n) => moved(100 + n, `g${n}`, T - 60))), scene);
  expect(card.title).toBe('Failover from ovh2: 60 guests run on ovh3');
  expect(card.lines?.[0]).toBe('Each lost up to 1 min 10 s of changes.');
  expect(card.table?.rows).toHaveLength(60);
  expect(card.table?.rows[0]).toEqual(['100 g0', 'ovh3', '2 min 3 s', 'lost up to 1 min 10 s of changes']);
});

test('of a node that somebody shut down it says what that cost, and calls nobody down who was stopped with it', () => {
  const facts = { cause: 'node was shut down in order', rescue: [{ job: '103-0', returns: 'ovh2' }] };
  const text = 'Node shut down in order: ovh2\nDown until ovh2 is back: 117 wiki';
  const off = news({
    kind: 'node-shutdown',
    severity: 'notice',
    text,
    facts: { stillDown: [{ vmid: 117, name: 'wiki' }] },
  });
  const { title, lines, details } = drawnCard(of(off, moved(103, 'robotoff', T - 216, { facts })), scene);
  expect(title).toBe('ovh2 was shut down: 103 robotoff runs on ovh3');
  expect(lines).toContain('Down until ovh2 is back: 117 wiki');
  expect(lines?.join()).not.toContain('shut down in order');
  expect(details?.join()).toContain('ovh2: off since');
});

test('a guest that was restarted says since when it was down in the zone of the reader, or names the zone', () => {
  const text = '103 robotoff was restarted';
  const restarted = of(news({ kind: 'guest-restarted', phase: 'opens', startedAt: T, endedAt: T + 60, text }));
  const line = drawnCard(restarted, scene).lines?.find((one) => cardTextAsString(one).startsWith('Down from about'));
  expect(line).toMatchObject(['Down from about ', { at: T * 1000 }, ' to ', { at: (T + 60) * 1000 }, '.']);
  expect(cardTextAsString(line!)).toMatch(/\d\d:\d\d CET to .*\d\d:\d\d CET\.$/);
});

test.each([
  ['shared storage ceph', [0, 0], 'Each lost only what was not yet written to shared storage.'],
  ['its own disks', [0, 0], 'Each lost no changes.'],
  ['no replica on ovh3', null, 'Lost changes are UNKNOWN.'],
] as const)('many guests with %s are not said to have lost up to 0 s', (basis, seconds, line) => {
  const moves = Array.from({ length: 9 }, (_, n) => moved(100 + n, `g${n}`, T, { dataLoss: { basis, seconds } }));
  expect(drawnCard(of(...moves), scene).lines?.[0]).toBe(line);
});
