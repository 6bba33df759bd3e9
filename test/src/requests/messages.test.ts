import { describe, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import type { ChatPlace, PostedMessage } from '../../../src/core/chat/chat.ts';
import { makeLog } from '../../../src/core/log.ts';
import type { RequestRecord, RequestState } from '../../../src/core/plans/request.ts';
import type { StoredOffer, StoredStep } from '../../../src/core/store/store.ts';
import { ANSWER_NOTICE_PREFIX, storedOffer } from '../../../src/messages/notices.ts';
import { RequestMessages, type RequestMessagesParts } from '../../../src/requests/messages.ts';
import { fastClock } from '../../support/fakes/bot-world.ts';
import { goldenRequest, JumpingClock, NODE_CALL, row, START } from '../runs/scripted.ts';
import { approvals, guest, PLACE, PLAN, sample, vote } from './samples.ts';

/** Where and when the card of a request is drawn, and what is read for it. Alerts go to C1. */

const [CARD, COPY, CALLED] = ['card/r1', 'card/r1/slack:C2', 'card/r1/called/slack:C1'];
const alerts = [{ slack: 'C1', kinds: [], tags: [], pools: [] }];
const copied = { approvals: { shownIn: [{ slack: 'C2' }] } };
const needsApproval = { needs: [{ kind: 'reason' }, approvals()], why: '' };
const needsClick = { needs: [{ kind: 'confirmation' }], why: '' };
const posted = { posted: { ...PLACE, message: '1.1' }, card: {} };

interface Scenario {
  readonly request?: Partial<RequestRecord>;
  readonly others?: RequestRecord[];
  readonly cluster?: object;
  readonly verdict?: object;
  readonly stored?: Record<string, object>;
  readonly commands?: Record<string, object>;
  readonly store?: object;
  readonly onChanged?: () => void;
}

function deskOf({
  request: more,
  others = [],
  cluster,
  verdict = needsClick,
  stored = {},
  commands,
  store,
  onChanged,
}: Scenario) {
  const request = sample(more);
  const all = [request, ...others];
  const seen = { verdict, shown: new Map<string, Card>(), keys: [] as string[], places: [] as ChatPlace[] };
  const [clock, offers, errors] = [new JumpingClock(), [] as StoredOffer[], [] as object[]];
  const messages = new RequestMessages({
    onChanged,
    clock,
    config: { clusters: { off: { zone: 'Asia/Tokyo', alerts, approvals: {}, ...cluster } } },
    registry: { commands: new Map(Object.entries(commands ?? {})) },
    planning: { currentNeeds: () => seen.verdict, mayDecide: () => ({ answer: 'allowed' }) },
    people: {
      removed: new Set(),
      nameOf: (id: string) => id,
      namesWithRole: () => ['Ben'],
      possibleClickers: [{ id: 'ben', roles: [] }],
    },
    override: { refusalWithoutAlertChannel: () => ({}) },
    setups: {
      fit: (_: string, card: Card) => ({ ...card, footer: 'fitted' }),
      nameCluster: (_: string, card: Card) => card,
    },
    log: { error: (fields: object) => errors.push(fields) },
    outbox: {
      show(key: string, place: ChatPlace, card: Card) {
        seen.shown.set(key, card);
        seen.keys.push(key);
        seen.places.push(place);
      },
    },
    store: {
      request: (id: string) => all.find((one) => one.id === id),
      requests: ({ states, cluster: name }: { states?: string[]; cluster?: string }) =>
        all.filter((one) => (states?.includes(one.state) ?? true) && one.cluster === (name ?? one.cluster)),
      message: (key: string) => stored[key],
      saveOffers: (saved: StoredOffer[]) => offers.push(...saved),
      ...{ steps: () => [], stopAsked: () => false, auditOf: () => [], setting: () => undefined, ...store },
    },
  } as never);
  return Object.assign(seen, { messages, request, clock, offers, errors });
}

async function drawn(scenario: Scenario) {
  const desk = deskOf(scenario);
  await desk.messages.draw('r1');
  return desk;
}

const schedule = (state: RequestState) =>
  ({ request: { state, actor: { platform: 'bot', id: 'n', name: 'n' } } }) as const;
const denied = { state: 'denied', endedAt: START, votes: [vote('nina', 'deny')] } as const;
const approved = { state: 'done', endedAt: START, votes: [vote('nina')] } as const;
const marked = { auditOf: () => [{ body: { notifiesOfEnd: true } }] };
const ofNode = (command: string, more: Partial<RequestRecord>) => ({ command, startedAt: START, ...more });
const drains = { 'node drain': { plan() {}, endedBy: 'node return', result: () => ({ title: 'Empty' }) } };

// biome-ignore format: this is a table
test.each<[string, Scenario, string[]]>([
  ['is gone', { request: { id: 'r2' } }, []],
  ['needs an approval', { cluster: copied, verdict: needsApproval }, [CARD, COPY]],
  ['needs only a click', { cluster: copied }, [CARD]],
  ['needed an approval before', { cluster: copied, stored: { [COPY]: posted } }, [CARD, COPY]],
  ['was escalated', { stored: { [CALLED]: posted } }, [CARD, CALLED]],
  ['was denied just now', { request: denied, stored: { [CARD]: posted } }, [CARD, 'denied/r1']],
  ['was denied before its card arrived', { request: denied }, [CARD]],
  ['was denied long ago', { request: { ...denied, endedAt: 0 }, stored: { [CARD]: posted } }, [CARD]],
  ['somebody else has approved', { request: approved, store: marked }, [`${CARD}/ended/${START}`, CARD]],
  ['is from before the upgrade', { request: approved }, [CARD]],
  ['only its requester has confirmed', { request: { ...approved, votes: [vote('alice', 'confirm')] }, store: marked }, [CARD]],
  ['is of a schedule and runs', schedule('running'), []],
  ['is of a schedule and is done', schedule('done'), []],
  ['is of a schedule and waits', schedule('waiting'), [CARD]],
  ['is of a schedule and has failed', schedule('failed'), [CARD]],
  ['is of a schedule and in doubt', schedule('in-doubt'), [CARD]],
  ['is of a schedule and had a card', { ...schedule('done'), stored: { [CARD]: posted } }, [CARD]],
  ['ends an earlier result', { commands: drains, request: ofNode('node return', { state: 'running' }), others: [sample(ofNode('node drain', { id: 'r0', state: 'done' }))] }, [CARD, 'card/r0']],
])('the messages of a request that %s', async (_, scenario, keys) => {
  expect(await drawn(scenario)).toMatchObject({ keys, errors: [] });
});

const inPrivate = { place: { ...PLACE, channel: 'D1' } };
const recovery = { ...goldenRequest('ct-recover').plan, locks: ['guest/off/103'] };
const rival = (more: Partial<RequestRecord> = {}) => sample({ id: 'r0', state: 'running', ...more }, recovery);
const audited = (entry: object) => ({ store: { auditOf: () => [{ who: 'nina', body: {}, ...entry }] } });
const stopAsked = { store: { stopAsked: () => true } };
const script = { ...PLAN, steps: [{ ...PLAN.steps[0], call: { ...NODE_CALL, verb: 'script.run' } }] } as never;
const riskyScript = { state: 'running', risk: 'disruptive', votes: [vote('ben')], plan: script } as const;

// biome-ignore format: this is a table
test.each<[string, Scenario, RegExp, boolean]>([
  ['no approver sees', { request: inPrivate, cluster: { alerts: [] }, verdict: needsApproval }, /Nobody else sees/, true],
  ['needs no approver', { request: inPrivate, cluster: { alerts: [] } }, /Nobody else sees/, false],
  ['is copied from a direct message', { request: inPrivate, verdict: needsApproval }, /Nobody else sees/, false],
  ['stands in a channel', { verdict: needsApproval }, /Nobody else sees/, false],
  ['Ben may approve', { verdict: needsApproval }, /Ben/, true],
  ['nobody may override', { verdict: needsApproval }, /break-glass/, false],
  ['expires at noon in Tokyo', { request: { expiresAt: Date.UTC(2026, 10, 19, 3) } }, /12:00/, true],
  ['has lost its cluster', { request: { cluster: 'gone', expiresAt: Date.UTC(2026, 10, 19, 3) } }, /03:00/, true],
  ['recovers a guest that a run works on', { request: { plan: recovery }, others: [rival()] }, /Run r0/, true],
  ['recovers it after that run', { request: { plan: recovery }, others: [rival({ state: 'done' })] }, /Run r0/, false],
  ['is an approved recovery', { request: { plan: recovery, state: 'approved' }, others: [rival()] }, /Run r0/, false],
  ['is no recovery', { request: { plan: { ...PLAN, locks: recovery.locks } }, others: [rival()] }, /Run r0/, false],
  ['was cancelled', { request: { state: 'withdrawn' }, ...audited({ kind: 'outcome' }) }, /Cancelled by nina/, true],
  ['was stopped', { request: { state: 'failed' }, ...audited({ kind: 'undo', body: { stoppedBy: 'person' } }) }, /"Stopped/, true],
  ['a policy denied', { request: { state: 'denied', note: 'at night' }, ...audited({ kind: 'outcome' }) }, /At night/, true],
  ['is asked to stop', { request: { state: 'running' }, ...stopAsked }, /"Stopping/, true],
  ['is being undone', { request: { state: 'undoing' }, ...stopAsked }, /ends first/, false],
  ['runs a risky script', { request: riskyScript }, /needed to stop/, false],
  ['its requester wants to stop', { request: riskyScript, ...stopAsked }, /needed to stop/, true],
  ['is open', { request: { state: 'in-doubt' } }, /fitted/, false],
  ['has ended', { request: { state: 'done' } }, /fitted/, true],
  ['is of a command that changes nothing any more', { request: { state: 'done' }, commands: { 'ct start': {} } }, /"Done/, true],
  ['changes a hidden guest', { request: { state: 'done', plan: { ...PLAN, guests: [guest(103, { isHidden: true })] } } }, /103/, false],
])('the card of a request that %s', async (_, scenario, pattern, isShown) => {
  const { shown, errors } = await drawn(scenario);
  expect([pattern.test(JSON.stringify(shown.get(CARD))), errors]).toEqual([isShown, []]);
});

test('a card that cannot be made is logged, and another one names the request', async () => {
  const { shown, errors } = await drawn({ request: { state: 'done' }, commands: { 'ct start': { plan() {} } } });
  expect(errors).toEqual([{ run: 'r1', error: expect.stringContaining('TypeError') }]);
  expect(JSON.stringify(shown.get(CARD))).toContain('r1');
});

test.each([
  [5, 5],
  [undefined, START],
])('the offers of a run that ended at %j are stored as of %j', async (endedAt, at) => {
  const result = () => ({ title: 'Done', offers: [{ label: 'Stop', command: 'ct stop', options: {} }] });
  const desk = await drawn({ request: { state: 'done', endedAt }, commands: { 'ct start': { plan() {}, result } } });
  expect(desk.offers).toMatchObject([{ notice: 'answer/r1', cluster: 'off', command: 'ct stop', at }]);
  expect(desk.shown.get(CARD)?.actions).toEqual([{ ref: desk.offers[0]?.ref, label: 'Stop' }]);
});

test('a request is remembered for as long as its card says that roles are unknown', async () => {
  let changes = 0;
  const desk = await drawn({ verdict: { ...needsClick, doubt: 'silent' }, onChanged: () => void changes++ });
  expect([...desk.messages.withUnknownRoles]).toEqual(['r1']);
  desk.verdict = needsClick;
  await desk.messages.changed('r1');
  expect([desk.messages.withUnknownRoles.size, changes]).toEqual([0, 1]);
});

test('log lines edit a card once a second, and anything else at once', async () => {
  const { messages, clock, keys } = deskOf({ request: { state: 'running' } });
  const edits: number[] = [];
  for (const [ms, log] of [[0, 'a'], [999, 'b'], [999], [1000, 'c'], [1001, 'd']] as const) {
    clock.elapsedMs = ms;
    await messages.draw('r1', log);
    edits.push(keys.length);
  }
  expect(edits).toEqual([1, 1, 2, 3, 3]);
});

test('a redraw takes what is open, and what has ended within a day, in the cluster that it names', async () => {
  const dayAgo = START - 86_400_000;
  const ended = ['done', 'failed', 'denied', 'withdrawn', 'expired', 'superseded'] as const;
  const open = ['waiting', 'approved', 'running', 'undoing', 'in-doubt'] as const;
  const others = [
    ...ended.map((state) => sample({ id: state, state, createdAt: 0, endedAt: dayAgo + 1 })),
    ...open.map((state) => sample({ id: state, state, createdAt: 0 })),
    sample({ id: 'old', state: 'done', endedAt: dayAgo }),
  ];
  const { messages, keys } = deskOf({ request: { cluster: 'lab' }, others });
  await messages.redraw('off');
  expect(keys).toEqual([...ended, ...open].map((id) => `card/${id}`));
});

describe('where alerts go', () => {
  test.each([
    [{}, [['ben']]],
    [{ [CALLED]: posted }, []],
  ])('a card is posted once: %#', async (stored, mentions) => {
    const { messages, request, shown } = deskOf({ stored });
    await messages.escalate(request, () => ['ben']);
    expect([...shown.values()].map((card) => card.mentions)).toEqual(mentions);
  });

  test.each([
    [{ mentions: ['ben'] }, ['ben']],
    [{}, []],
  ])('it keeps its mentions: %j', async (card, mentions) => {
    expect((await drawn({ stored: { [CALLED]: { card } } })).shown.get(CALLED)?.mentions).toEqual(mentions);
  });
});

const inThread = { posted: { ...PLACE, channel: 'C2', message: '2.2', thread: '2.1' } };

test.each<[string, Record<string, object>, string[], boolean]>([
  ['no card', {}, [], false],
  ['one card', { [CARD]: posted }, ['1.1'], true],
  ['a card and its copy', { [CARD]: posted, [COPY]: inThread }, ['1.1', '2.1'], true],
  ['a copy whose card is on its way', { [CARD]: {}, [COPY]: inThread }, ['2.1'], false],
])('a post below %s', async (_, stored, threads, isComplete) => {
  const { messages, request, places, keys } = deskOf({ cluster: copied, stored });
  expect(await messages.postBelow(request, 'reminder', () => ({ title: 'Hello', tone: 'plain' }))).toBe(isComplete);
  expect(places.map(({ thread }) => thread)).toEqual(threads);
  expect(keys).toEqual(places.map(({ channel }) => `reminder/r1/slack:${channel}`));
});

test.each<[StoredStep['state'], string]>([
  ['failed', 'FAILED'],
  ['in-doubt', 'result UNKNOWN'],
  ['undo-failed', 'undo FAILED'],
])('the thread shows the start of the note of a step that is %s, and a button for its log', async (state, result) => {
  const [one] = await postsInThread(postedCard, { state, upid: 'UPID:ovh1:1', note: [...'abcdef'].join('\n') });
  expect(one).toMatchObject({ key: 'thread/r1/2', place: { channel: 'C1', thread: '1.1' } });
  expect(one?.card).toMatchObject({
    title: `Running it: ${result}`,
    lines: [...'abcde', '… 1 more line'],
    footer: 'UPID:ovh1:1',
    actions: [{ label: 'Show log' }],
    threadName: 'Tidy CT 103',
  });
});

test('a task that has worked gets a reply only if it has warned', async () => {
  const upid = 'UPID:ovh1:1';
  expect(await postsInThread(postedCard, { state: 'done', upid })).toEqual([]);
  expect(await postsInThread(postedCard, { state: 'undone', upid })).toEqual([]);
  expect(await postsInThread(postedCard, { state: 'done', upid, warnings: ['no EFI disk'] })).toMatchObject([
    { card: { title: 'Running it: done', lines: ['OK', 'WARN: no EFI disk'], actions: [{ label: 'Show log' }] } },
  ]);
});

/** What of a step reaches the thread below its request's card. */
function postsInThread(posted: PostedMessage | undefined, step: Partial<StoredStep>) {
  const shown: { key: string; place: ChatPlace; card: Card }[] = [];
  const parts = {
    store: { message: async () => (posted ? { posted } : undefined), saveOffers: async () => {} },
    clock: { now: () => 0 },
    registry: { commands: new Set(['task show']) },
    outbox: { show: async (key: string, place: ChatPlace, card: Card) => void shown.push({ key, place, card }) },
  } as unknown as RequestMessagesParts;
  const whole = row(2, { name: 'script', says: 'Running it', note: 'OK', ...step });
  return new RequestMessages(parts)
    .stepEnded({ id: 'r1', cluster: 'off', plan: { title: 'Tidy CT 103' } } as RequestRecord, whole)
    .then(() => shown);
}
const postedCard: PostedMessage = { platform: 'slack', channel: 'C1', message: '1.1' };

test('the thread gets nothing of a step that has nothing to tell, or below a card that nobody saw', async () => {
  expect(await postsInThread(postedCard, {})).toEqual([]);
  expect(await postsInThread(undefined, { state: 'failed', upid: 'UPID:ovh1:1' })).toEqual([]);
});

test('a card that was begun earlier does not overwrite a later one', async () => {
  let state: RequestRecord['state'] = 'waiting';
  const shown: string[] = [];
  let known = (): void => undefined;
  const lookedUp = new Promise<void>((resolve) => {
    known = resolve;
  });
  const telling = new RequestMessages({
    config: { clusters: {} },
    clock: fastClock,
    log: makeLog('silent'),
    registry: { commands: new Map() },
    setups: {
      fit: async (_cluster: string, card: Card) => card,
      nameCluster: (_cluster: string, card: unknown) => card,
    },
    // Drawing a waiting card looks up who asked, which takes as long as the platform takes.
    planning: { currentNeeds: () => lookedUp.then(() => ({ needs: [], why: '' })) },
    store: {
      request: async () => sample({ state }, { title: 'Stop CT 120' }),
      requests: async () => [],
      steps: async () => [],
      message: async () => undefined,
    },
    people: { nameOf: (id: string) => id, possibleClickers: [] },
    outbox: { show: async (_key: string, _place: unknown, card: Card) => void shown.push(card.title) },
  } as never);
  const early = telling.changed('r1');
  await Promise.resolve();
  await new Promise((resolve) => setImmediate(resolve));
  state = 'denied';
  const late = telling.changed('r1');
  await new Promise((resolve) => setImmediate(resolve));
  known();
  await Promise.all([early, late]);
  expect(shown.at(-1)).toBe('DENIED by policy: stop CT 120');
});

test.each([
  ['me', false],
  ['alice', true],
])('a stored button that asks again for %s still counts: %s', async (person, counts) => {
  const again = { label: 'Ask again', command: 'ct start', options: { person } };
  const offer = { ...storedOffer('off', `${ANSWER_NOTICE_PREFIX}r1`, again), at: START };
  const desk: ReturnType<typeof deskOf> = deskOf({
    request: { state: 'expired', options: { person: 'me' }, plan: { ...PLAN, intent: { person: 'alice' } } },
    store: { message: (key: string) => ({ card: desk.shown.get(key) ?? { actions: [offer] } }) },
  });
  expect(await desk.messages.stillShowsOffer(offer)).toBe(counts);
  expect(desk.offers[0]?.options).toEqual({ person: 'alice' });
});
