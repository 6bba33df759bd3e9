import { describe, expect, test } from 'vitest';
import { plainFailure } from '../../../src/core/failure.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import type { PolicyNeed } from '../../../src/core/people/policy.ts';
import { type Plan, planFingerprint } from '../../../src/core/plans/plan.ts';
import type { RequestRecord, Vote } from '../../../src/core/plans/request.ts';
import { LastCheck } from '../../../src/requests/last-check.ts';
import { failed, goldenRequest, START, VM } from '../runs/scripted.ts';
import { approvals, guest, PLAN, sample, vote } from './samples.ts';

/** Right before a run, and before each later part, the plan and the votes are checked once more. One approval is needed. */

interface Scenario {
  readonly request?: Partial<RequestRecord>;
  readonly approved?: Partial<Plan>;
  /** How the plan that is made now differs from the approved one. */
  readonly now?: Partial<Plan> | Error;
  readonly command?: object | null;
  /** By account, what differs from an operator of that name. */
  readonly accounts?: Record<string, { id?: string; roles?: string[]; doubt?: string }>;
  readonly sameHuman?: readonly [string, string];
  /** When each approver's second factor was enrolled. With this, each approval needs one. */
  readonly enrolledAt?: number | null;
  readonly wants?: { count?: number; role?: string };
  readonly isTooOld?: boolean;
  readonly isDenied?: boolean;
  readonly forbidsUnshown?: boolean;
  readonly isNewPlanRefused?: boolean;
  readonly earlierPlans?: number;
  /** What other open requests have reserved. */
  readonly reserved?: readonly string[];
  readonly clocksAgree?: boolean;
  /** A run that gives the access which this request ends. */
  readonly begunGrant?: string;
}

/** Resolves what became of the request, in a few words. */
async function check(scenario: Scenario, steps?: number[]): Promise<string> {
  const { accounts = {}, enrolledAt, wants: { count = 1, role = 'operator' } = {} } = scenario;
  const plan = { ...PLAN, guests: [guest(103)], ...scenario.approved };
  const request = sample({
    plan,
    fingerprint: planFingerprint(plan),
    votes: [vote('oscar')],
    options: {},
    ...scenario.request,
  });
  const said: string[] = [];
  const command = {
    name: 'ct start',
    action: 'ct.start',
    risk: 'routine',
    version: 1,
    options: {},
    plan() {},
    preview: () => ({ title: 'Start' }),
    ...scenario.command,
  };
  const planAgain = async () =>
    scenario.now instanceof Error ? Promise.reject(scenario.now) : { ...plan, ...scenario.now };
  const judge = (judged: RequestRecord, votes: readonly Vote[]) => {
    if (scenario.isDenied || (scenario.forbidsUnshown && judged.plan.unshownRisks))
      return { answer: 'denied', needs: [], why: 'night' };
    const counts = (one: Vote) =>
      one.kind !== 'confirm' && one.roles.includes(role) && (enrolledAt === undefined || one.factor);
    const factor: PolicyNeed[] = enrolledAt === undefined ? [] : [{ kind: 'second-factor', of: 'approvers' }];
    return votes.filter(counts).length >= count
      ? { answer: 'allowed' }
      : { answer: 'needs', needs: [approvals(), ...factor] };
  };
  let earlierPlans = scenario.earlierPlans ?? 0;
  const parts = {
    clock: {
      now: () => START,
      check: { isInDoubt: () => 'clocksAgree' in scenario, agreesWithNodes: async () => scenario.clocksAgree },
    },
    log: { error: () => said.push('logged') },
    registry: { commands: new Map(scenario.command === null ? [] : [['ct start', command]]) },
    factor: async () => (typeof enrolledAt === 'number' ? { at: enrolledAt } : undefined),
    store: {
      audit: async () => {},
      reserved: async () => new Set(scenario.reserved),
      auditOf: async () => [{ kind: 'vote' }, { kind: 'request', body: earlierPlans-- > 0 ? { replaces: 'r0' } : {} }],
    },
    people: {
      identify: async ({ id }: { id: string }) => ({
        person: { id, roles: ['operator'], ...accounts[id] },
        doubt: accounts[id]?.doubt,
      }),
      nameOf: (id: string) => id,
      areDifferentHumans: (a: string, b: string) => a !== b && `${scenario.sameHuman}` !== `${a},${b}`,
    },
    planning: {
      ...{ judge, plan: planAgain, checkNextSteps: planAgain, labelGuest: () => 'it' },
      mayDecide: (_verb: string, _request: unknown, { roles }: { roles: string[] }) => ({
        answer: roles.length > 0 ? 'allowed' : 'denied',
      }),
    },
    requests: {
      isApprovalTooOld: () => scenario.isTooOld,
      cancelFor: async () => scenario.begunGrant,
      endWithoutRun: async (_request: unknown, why: string) => said.push(why),
      expireApproval: async () => said.push('expired'),
      sendBack: async (_request: unknown, dropped: Vote[], note: string) =>
        said.push(`without [${dropped.map(({ person }) => person)}] ${note}`),
      async submit(_command: unknown, _options: unknown, _plan: unknown, { note }: { note: string }) {
        said.push(note);
        return { refused: scenario.isNewPlanRefused && { why: 'night' } };
      },
    },
  };
  const result = await new LastCheck(parts as never).check(request, steps);
  if (result.go) return ['go', ...said].join(': ');
  if (result.waits !== undefined) return ['waits', result.waits, ...said].join(': ');
  if (!result.became && !result.failure) return ['ended', ...said].join(': ');
  return [
    result.became ?? `${result.failure?.kind}: ${result.failure && plainFailure(result.failure).why}`,
    ...said,
  ].join(': ');
}

const voted = (...votes: Vote[]) => ({ request: { votes } });
const danger = (says: string, ...items: string[]) => ({ code: `memory:${says}` as const, says, items });
const withFactor = voted(vote('oscar', 'approve', { factor: true }));
const schedule = {
  request: { actor: { platform: 'bot', id: 'alice', name: 'nightly' } },
  now: { locks: ['x'] },
} as const;
const revoke = { action: 'ssh.revoke' };
const removal = { request: revoke, command: revoke, approved: { intent: { left: [] } }, now: { locks: ['x'] } };
const [noRole, unsure] = [{ roles: [] }, { doubt: 'Slack is silent' }];

// biome-ignore format: this is a table
test.each<[string, Scenario, RegExp]>([
  ['nothing has changed', {}, /^go$/],
  ['the approval is too old', { isTooOld: true }, /^waiting: expired$/],
  ['the stored plan was altered', { request: { fingerprint: 'f1' } }, /^changed: .*changed the store/],
  ['the command is gone', { command: null }, /^changed: there is no command/],
  ['it has another action', { command: { action: 'ct.stop' } }, /^changed: this version/],
  ['it has another risk', { command: { risk: 'destructive' } }, /^changed: this version/],
  ['it has another version', { command: { version: 2 } }, /^changed: this version/],
  ['the roles of the requester are unknown', { accounts: { alice: unsure } }, /^waiting: without \[\] Slack is silent$/],
  ['the requester’s account is the approver’s now', { accounts: { alice: { id: 'oscar' } } }, /^changed: .*now belongs to oscar/],
  ['a check refuses', { now: failed('no room') }, /^unavailable: no room$/],
  ['planning has a bug', { now: new TypeError('bug') }, /^internal: .*: logged$/],
  ['a danger has gone', { approved: { risks: [danger('a', '1', '2'), danger('b')] }, now: { risks: [danger('a', '1')] } }, /^go$/],
  ['a danger is new', { approved: { risks: [danger('a')] }, now: { risks: [danger('a'), danger('b')] } }, /^superseded: new since the last plan: b$/m],
  ['a danger that no card shows is new', { now: { unshownRisks: ['quorum-margin-0'] } }, /^go$/],
  ['a policy forbids that danger', { now: { unshownRisks: ['quorum-margin-0'] }, forbidsUnshown: true }, /^forbidden: night$/],
  ['more is at stake', { approved: { risks: [danger('a', '1')] }, now: { risks: [danger('a', '1', '2')] } }, /^superseded: new since/],
  ['the plan is another', { now: { guests: [guest(103, { node: 'ovh2' })] } }, /^superseded: the plan changed, .*another node/s],
  ['it is of an earlier version', { approved: { guests: undefined }, now: { guests: [] } }, /^superseded: .*update of Bascule/],
  ['the new plan is refused', { now: { locks: ['x'] }, isNewPlanRefused: true }, /^forbidden: night/],
  ['a person’s plan has changed ten times', { now: { locks: ['x'] }, earlierPlans: 10 }, /^superseded/],
  ['the plan of a removal has changed once', removal, /^superseded/],
  ['the plan of a removal has changed twice', { ...removal, earlierPlans: 1 }, /^go$/],
  ['the plan of a removal has changed by its set time', { ...removal, approved: { ...removal.approved, reserves: [], at: { epochMs: START, zone: 'UTC' } } }, /^go$/],
  ['a schedule’s has nine times', { ...schedule, earlierPlans: 9 }, /^superseded/],
  ['a schedule’s has ten times', { ...schedule, earlierPlans: 10 }, /^changed: .*each time it is made$/],
  ['a policy forbids it now', { isDenied: true }, /^forbidden: night$/],
  ['the approver may no longer approve', { accounts: { oscar: noRole } }, /^waiting: without \[oscar\] oscar may no longer/],
  ['so it is with an override', { ...voted(vote('oscar', 'break-glass')), accounts: { oscar: noRole } }, /^waiting: without \[oscar\]/],
  ['another approval is left', { ...voted(vote('oscar'), vote('nina')), accounts: { oscar: noRole } }, /^go$/],
  ['a confirmation needs no right', { ...voted(vote('alice', 'confirm')), accounts: { alice: { roles: [] } }, wants: { count: 0 } }, /^go$/],
  ['the approver has lost the role that counted', { ...voted(vote('nina'), vote('oscar', 'approve', { roles: ['operator', 'admin'] })), wants: { role: 'admin' } }, /^waiting: without \[oscar\]/],
  ['policies want more', { ...voted(vote('alice', 'confirm'), vote('oscar')), wants: { count: 2 } }, /^waiting: without \[\] its approval is no longer enough/],
  ['the approver’s roles are unknown', { accounts: { oscar: unsure } }, /^waiting: without \[\] Slack is silent$/],
  ['the approver’s account is another’s now', { accounts: { oscar: { id: 'nina' } } }, /^waiting: without \[oscar\]/],
  ['the approver may be the requester', { sameHuman: ['alice', 'oscar'] }, /^waiting: without \[oscar\]/],
  ['two approvers may be one', { ...voted(vote('oscar'), vote('nina')), sameHuman: ['oscar', 'nina'], wants: { count: 2 } }, /^waiting: without \[nina\]/],
  ['the requester has used an override', voted(vote('alice', 'break-glass')), /^go$/],
  ['the approver has confirmed something too', voted(vote('oscar', 'confirm'), vote('oscar')), /^go$/],
  ['the second factor is the one that was used', { ...withFactor, enrolledAt: START }, /^go$/],
  ['it was exchanged since', { ...withFactor, enrolledAt: START + 1 }, /^waiting: without \[oscar\] .*second factor/],
  ['it was removed since', { ...withFactor, enrolledAt: null }, /^waiting: without \[oscar\] .*second factor/],
  ['it was not used', { enrolledAt: START }, /^waiting: without \[oscar\] .*second factor/],
])('whether a run begins or needs a new approval: %s', async (_, scenario, outcome) => expect(await check(scenario)).toMatch(outcome));

const [oldGuest, rebuilt] = ['a', 'b'].map((uid) => [guest(110), guest(103, { pveIdentity: { uid } })]);

// biome-ignore format: this is a table
test.each<[string, Scenario, RegExp]>([
  ['one of two guests was made anew', { approved: { guests: oldGuest }, now: { guests: rebuilt } }, /^superseded: .*made anew under this number$/s],
  ['that is so for a removal that has changed twice', { ...removal, approved: { ...removal.approved, guests: oldGuest }, now: { guests: rebuilt }, earlierPlans: 1 }, /^superseded/],
  ['a new danger was foreseen', { now: { risks: [{ ...danger('a'), isForeseen: true }] } }, /^go$/],
  ['a grant of the same access has begun', { ...removal, now: {}, begunGrant: 'r7' }, /^waits: waits for run r7 to stop/],
  ['only one of two approvers has used a second factor', { ...voted(vote('oscar', 'approve', { factor: true }), vote('nina')), enrolledAt: START, wants: { count: 2 } }, /^waiting: without \[nina\] .*second factor/],
])('whether a run begins, with several guests, votes or requests: %s', async (_, scenario, outcome) => expect(await check(scenario)).toMatch(outcome));

describe('at a set time, nobody is there to be asked again', () => {
  const approved = { reserves: ['vmid/103', 'hostname/web'], at: { epochMs: START, zone: 'UTC' } };

  // biome-ignore format: this is a table
  test.each<[string, Scenario, RegExp]>([
    ['nothing has changed', { reserved: ['vmid/104'] }, /^go$/],
    ['another request has reserved one of its names', { reserved: ['hostname/web'] }, /^waits: .*another open request/],
    ['a node does not answer', { now: failed('timeout') }, /^waits: timeout$/],
    ['there is no quorum', { now: failed('no quorum', { kind: 'no-quorum' }) }, /^waits: no quorum$/],
    ['an obstacle will pass', { now: failed('a backup runs', { kind: 'conflict', passesWithin: 60 }) }, /^waits: a backup runs$/],
    ['an obstacle will stay', { now: failed('protected', { kind: 'conflict' }) }, /^ended: protected$/],
    ['the plan is another', { now: { risks: [danger('a')] } }, /^ended: the plan has changed since it was approved\na$/m],
    ['the requester may no longer ask for it', { isDenied: true }, /^ended: it is no longer allowed for alice/],
    ['the approver may no longer approve', { accounts: { oscar: noRole } }, /^ended: oscar may no longer approve/],
    ['the approver’s roles are unknown', { accounts: { oscar: unsure } }, /^waits: Slack is silent$/],
    ['the bot’s clock has jumped', { clocksAgree: false }, /^waits: .*clocks/],
    ['the nodes confirm that jump', { clocksAgree: true }, /^go$/],
    ['the time has not come', { approved: { ...approved, at: { epochMs: START + 1, zone: 'UTC' } } }, /^waits: $/],
  ])('%s', async (_, scenario, outcome) => expect(await check({ approved, ...scenario })).toMatch(outcome));
});

describe('in the middle of a run, nobody is asked again', () => {
  const approved = {
    steps: [...PLAN.steps, startStep(VM)],
    target: { kind: 'cluster', id: 'off', name: 'off' },
  } as const;
  const afterReboot = { approved: goldenRequest('node-reboot').plan, isDenied: true };

  test.each<[string, Scenario, RegExp]>([
    ['nothing has changed', { isTooOld: true }, /^go$/],
    ['a check refuses', { now: failed('no room') }, /^unavailable: no room$/],
    ['a policy forbids it now', { isDenied: true }, /^forbidden: night$/],
    ['that is so after a reboot, with guests down', afterReboot, /^go$/],
    ['the roles of the requester are unknown', { accounts: { alice: unsure } }, /^unavailable: Slack is silent$/],
    ['those of the approver are', { accounts: { oscar: unsure } }, /^unavailable: Slack is silent$/],
    ['the requester’s account is another’s', { accounts: { alice: { id: 'nina' } } }, /^forbidden: .*belongs to nina$/],
    [
      'the approver may no longer approve',
      { accounts: { oscar: noRole } },
      /^forbidden: .*operator.*\noscar may no longer/,
    ],
  ])('%s', async (_, scenario, outcome) => expect(await check({ approved, ...scenario }, [1])).toMatch(outcome));
});
