import { describe, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import type { ChatPlace } from '../../../src/core/chat/chat.ts';
import type { PolicyNeed } from '../../../src/core/people/policy.ts';
import type { RequestRecord, Vote } from '../../../src/core/plans/request.ts';
import { untyped } from '../../../src/core/text/card-text.ts';
import { quoted } from '../../../src/core/text/parts.ts';
import { EmergencyOverride } from '../../../src/requests/emergency-override.ts';
import { approvals, sample, vote } from './samples.ts';

/** Nina overrides at 03:00 in Paris. The alarm is raised at once, and the review is asked for each morning at 09:00. */

const NIGHT = Date.UTC(2026, 10, 15, 2);
const MORNING = Date.UTC(2026, 10, 15, 8);
const DAY = 86_400_000;
const byNina = (more: Partial<Vote> = {}) => vote('nina', 'break-glass', { at: NIGHT, reason: 'fire', ...more });
const alert = (slack: string, ...mentions: string[]) => ({ slack, mentions, kinds: [], tags: [], pools: [] });
const REASON_LINE = [expect.stringMatching(/Reason: $/), quoted('fire')];
const lineWith = (command: string) => expect.arrayContaining([{ says: command, isCode: true }]);
const CANCEL_LINE = lineWith('{root}run cancel id:r1');
const matching = (...patterns: RegExp[]) => patterns.map((pattern) => expect.stringMatching(pattern));

interface Scenario {
  readonly request?: Partial<RequestRecord>;
  readonly cluster?: object;
  readonly needs?: PolicyNeed[];
}

function overrideOf({
  request: more,
  cluster,
  needs = [approvals(), { kind: 'reason' }, approvals(2)],
}: Scenario = {}) {
  const request = sample({ state: 'done', votes: [vote('oscar'), byNina()], ...more });
  const seen = { now: NIGHT, shown: [] as (Card & { key: string })[], audit: [] as object[], judged: [] as Vote[] };
  const records = new Map<string, unknown>();
  const off = { zone: 'Europe/Paris', digest: { at: '09:00' }, alerts: [alert('C1')], approvals: {}, ...cluster };
  const override = new EmergencyOverride({
    config: { clusters: { off } },
    clock: { now: () => seen.now },
    outbox: { show: (key: string, _place: ChatPlace, card: Card) => seen.shown.push({ key, ...card }) },
    planning: {
      judge(_request: unknown, votes: Vote[]) {
        seen.judged = votes;
        return { needs };
      },
    },
    people: {
      withoutDeparted: (accounts: string[]) => accounts.filter((account) => account !== 'U0000LEFT'),
      identify: () => ({}),
      nameOf: (id: string) => id,
      areDifferentHumans: (a: string, b: string) => a !== b,
      describeRoleHolders: (role: string, except: string[]) => `${role} but ${except}`,
      mentionsForRole: (role: string, _platform: string, except: string[]) => [`${role} but ${except}`],
    },
    store: {
      request: (id: string) => (id === 'r1' ? request : undefined),
      keptRecords: () => [...records].map(([key, value]) => ({ key, value })),
      keptRecord: (_kind: string, key: string) => records.get(key) && { value: records.get(key) },
      writeRecord({ shelf, key, value }: { shelf: string; key: string; value: unknown }, audit: object[]) {
        // Released versions have stored their reviews under this name.
        expect(shelf).toBe('glass');
        records.set(key, value);
        seen.audit.push(...audit);
      },
    },
  } as never);
  async function tickAt(...times: number[]) {
    for (const time of times) {
      seen.now = time;
      await override.tick();
    }
  }
  return Object.assign(seen, { override, request, records, tickAt });
}

async function raised(scenario?: Scenario) {
  const desk = overrideOf(scenario);
  await desk.override.raiseAlarm(desk.request);
  return desk;
}

const LACKED = '0 of 1 approval from operator; 0 of 2 approvals from operator';
const REVIEW = { by: 'nina', at: NIGHT, reason: 'fire', lacked: LACKED, due: MORNING, asked: 0 };

describe('the alarm', () => {
  test('says who did it, why, and which approvals were missing without the override', async () => {
    const { shown, records, judged } = await raised();
    const lines = [REASON_LINE, CANCEL_LINE, ...matching(/asked to review/)];
    expect(shown).toMatchObject([{ tone: 'bad', lines, details: [`The request had ${LACKED}`], footer: 'r1 · off' }]);
    expect([records.get('r1'), judged]).toEqual([REVIEW, [vote('oscar')]]);
  });

  test('is raised once for each override, and not without one', async () => {
    const { override, request, shown } = await raised();
    for (const votes of [request.votes, [], [byNina({ at: NIGHT + 1 })]])
      await override.raiseAlarm({ ...request, votes });
    expect(shown.map(({ key }) => key)).toEqual([`glass/r1/${NIGHT}/slack:C1`, `glass/r1/${NIGHT + 1}/slack:C1`]);
  });

  test('and the review do without a reason, missing approvals, and the cluster in the config', async () => {
    const desk = await raised({ needs: [], request: { cluster: 'gone', votes: [byNina({ reason: undefined })] } });
    expect(desk.records.get('r1')).toEqual({ ...REVIEW, reason: '', lacked: '' });
    await desk.tickAt(MORNING);
    expect(desk.shown).toMatchObject([
      { lines: [...matching(/Reason: $/), CANCEL_LINE, ...matching(/./)], details: matching(/fewer approvals/) },
      { details: matching(/02:00.*fewer approvals/), mentions: ['operator but nina'] },
    ]);
  });

  // biome-ignore format: this is a table
  test.each<[string, object, string[][]]>([
    ['nobody', {}, [['operator but nina']]],
    ['somebody for each channel', { alerts: [alert('C1', 'U000BEN1'), alert('C2', 'U000VIC1')] }, [['U000BEN1'], ['U000VIC1']]],
    ['somebody twice', { alerts: [alert('C1', 'U000BEN1')], approvals: { escalateTo: ['U000BEN1', 'U000VIC1'] } }, [['U000BEN1', 'U000VIC1']]],
    ['somebody on Discord', { approvals: { escalateTo: ['1'.repeat(18)] } }, [['operator but nina']]],
  ])('mentions people where the config names %s', async (_, cluster, mentions) => {
    expect((await raised({ cluster })).shown.map((card) => card.mentions)).toEqual(mentions);
  });

  test('needs a channel that others read', () => {
    const { override } = overrideOf();
    const refusals = ['off', 'gone'].map((cluster) => override.refusalWithoutAlertChannel(cluster)?.kind);
    expect(refusals).toEqual([undefined, 'forbidden']);
  });
});

describe('the review', () => {
  const keys = (...mornings: number[]) => mornings.map((n) => `review/r1/slack:C1/${n}`);

  test.each([
    [[MORNING - 1], keys()],
    [[MORNING, MORNING + DAY - 1], keys(0)],
    [[MORNING, MORNING + DAY], keys(0, 1)],
  ])('is asked for once each morning: %#', async (times, posted) => {
    const desk = await raised();
    await desk.tickAt(...times);
    expect(desk.shown.slice(1).map(({ key }) => key)).toEqual(posted);
  });

  test('is asked for beside a record that cannot be read, and one whose request is gone', async () => {
    const desk = overrideOf({ request: { state: 'failed', note: 'it broke\nbadly' } });
    desk.records.set('r0', { by: 1 }).set('r2', REVIEW).set('r1', REVIEW);
    await desk.tickAt(MORNING);
    expect(desk.shown).toMatchObject([
      {
        tone: 'warning',
        lines: [REASON_LINE, untyped('The request is failed: it broke'), lineWith('{root}run show id:r1')],
        details: matching(/03:00.*with 0 of 1/),
        actions: [{ ref: 'r1.review.f1', style: 'primary' }],
        footer: 'r1 · off',
        mentions: ['operator but nina'],
      },
    ]);
  });

  test.each([
    ['fine', ['Reviewed by oscar', quoted(': fine')]],
    ['', 'Reviewed by oscar'],
  ])('once signed with %j, changes each card that asked for it, and is asked for no more', async (note, line) => {
    const desk = await raised();
    const at = MORNING + DAY;
    await desk.tickAt(MORNING, at);
    await desk.override.sign(desk.request, 'oscar', note);
    await desk.tickAt(at + DAY);
    const card = { tone: 'good', lines: [REASON_LINE, [{ says: expect.stringMatching(/is [^:]+$/) }], line] };
    expect(desk.shown.slice(3)).toMatchObject(keys(0, 1).map((key) => ({ key, ...card })));
    expect(desk.audit).toEqual([{ at, id: 'r1', kind: 'review', who: 'oscar', body: { note, of: 'nina' } }]);
    expect(desk.records.get('r1')).toMatchObject({ signed: { by: 'oscar', at, note } });
  });

  // biome-ignore format: this is a table
  test.each<[string, object | undefined, string, object]>([
    ['that does not exist', undefined, 'oscar', { kind: 'not-found', next: '' }],
    ['that is signed', { ...REVIEW, signed: { by: 'ben', at: 1, note: '' } }, 'oscar', { kind: 'conflict', why: expect.stringMatching(/^ben /) }],
    ['of their own override', REVIEW, 'nina', { kind: 'forbidden', next: 'ask operator but nina,nina' }],
  ])('nobody signs one %s', async (_, review, person, failure) => {
    const { override, records, request, audit } = overrideOf();
    records.set('r1', review);
    await expect(override.sign(request, person, '')).rejects.toMatchObject({ failure });
    expect(audit).toEqual([]);
  });
});
