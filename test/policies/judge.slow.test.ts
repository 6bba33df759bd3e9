import { describe, expect, test } from 'vitest';
import { CedarJudge } from '../../policies/judge.ts';
import type {
  PolicyAspect,
  PolicyCircumstances,
  PolicyQuestion,
  PolicyResource,
} from '../../src/core/people/policy.ts';
import { ask, judge, request, robotoff, site, tuesday, votesOf } from '../support/fakes/policy-questions.ts';
import { forbid, only, permit, smallPolicies } from '../support/fakes/small-policies.ts';

/** How the judge makes a verdict of Cedar's answers. */

type Texts = Record<string, string>;

const judgeBy = (texts: Texts) => new CedarJudge(smallPolicies(texts));
const start = (over: Partial<PolicyCircumstances> = {}) => ask('olga', 'ct.start', robotoff, over);
const [START, DESTROY] = [only('ct.start'), only('ct.destroy')];
const all = permit();
const click = forbid('unless { context.confirmed }');
/** With one core the sum is too large for Cedar. */
const OVERFLOWS = 'context.cores + 9223372036854775807 < 0';
const oneCore = { sizes: { cores: 1 } };

const allowed = (...policies: string[]) => ({ answer: 'allowed', needs: [], policies, why: '' });
const denied = (why: string | RegExp, ...policies: string[]) => ({
  answer: 'denied',
  needs: [],
  policies,
  why: typeof why === 'string' ? why : expect.stringMatching(why),
});
const unpermitted = (why: string | RegExp) => ({ ...denied(why), unpermitted: true });
const needsClick = (...policies: string[]) => ({
  ...allowed(...policies),
  answer: 'needs',
  needs: [{ kind: 'confirmation' }],
});
const by = (person: Partial<PolicyQuestion['person']>) => ({ ...start(), person: { id: 'al', roles: [], ...person } });
const override = ask('ada', 'break-glass', request(), { risk: 'control' });
const unknownProtection = ask('olga', 'ct.start', { ...robotoff, protected: 'unknown' });

const needsNineOfEach = forbid(
  'unless { context.approvals.viewer == 9 && context.approvals.sre == 9 && context.approvals.admin == 9 }',
);

// biome-ignore format: this is a table
test.each<[string, Texts, PolicyQuestion, object]>([
  ['a permit', { all }, start(), allowed('all')],
  ['no permit for one role', {}, by({ roles: ['sre'] }), unpermitted('No policy permits ct.start for role sre.')],
  ['no permit for two roles', {}, by({ roles: ['sre', 'viewer'] }), unpermitted('No policy permits ct.start for roles sre, viewer.')],
  ['no permit and no role', {}, by({}), unpermitted(/^You hold no role here/)],
  ['no permit for a schedule', {}, by({ schedule: 'nightly' }), unpermitted(/for Automation::"nightly" here/)],
  ['a forbid, which wins over a permit', { all, f: forbid() }, start(), denied('Forbidden by policy f.', 'f')],
  ['a forbid with words', { all, f: `@says("No.") ${forbid()}` }, start(), denied('No.', 'f')],
  ['a forbid that a click lifts', { all, click }, start(), needsClick('click')],
  ['a forbid that a click lifts, before there is a plan', { all, click }, start({ early: true }), allowed('all')],
  ['a forbid that a click lifts, and no permit', { click }, start(), unpermitted(/^No policy permits/)],
  ['a forbid that a click lifts, and one that nothing does', { all, click, f: forbid() }, start(), denied('Forbidden by policy f.', 'f')],
  ['a forbid that more votes would bring back, which defeats the search', { all, f: needsNineOfEach }, start(), denied(/policy f/, 'f')],
  ['a forbid that fails', { all, f: forbid(`when { ${OVERFLOWS} }`) }, start(oneCore), denied(/^Policy f failed: .*overflow/, 'f')],
  ['a forbid that fails only until a click', { all, f: forbid(`when { !context.confirmed && ${OVERFLOWS} }`) }, start(oneCore), denied(/^Policy f failed/, 'f')],
  ['half a core', { all }, start({ sizes: { cores: 0.5 } }), denied(/^The policies could not be asked: ./)],
  ['a resource that the action is not for', { all }, ask('olga', 'ct.start', request()), denied(/^The policies could not be asked: .*Request/)],
  ['an action that does not exist', { all }, ask('olga', 'ct.fly'), denied(/^The policies could not be asked: .*ct\.fly/)],
  ['a script of the config', { all }, ask('olga', 'script.tidy'), allowed('all')],
  ['a script that has left the config', { all }, ask('olga', 'script.gone'), denied('The config has no script gone any more.')],
  ['an override by a permit for everything', { all }, override, unpermitted(/^No policy permits break-glass/)],
  ['an override by a permit that names it', { named: permit('', only('break-glass')) }, override, allowed('named')],
  ['an override that a forbid for everything refuses', { all, f: forbid() }, override, denied('Forbidden by policy f.', 'f')],
  ['a forbid for this weekday', { all, f: forbid('when { context.weekday == 2 }') }, start(), denied(/policy f/, 'f')],
  ['a forbid for protected guests, where that is unknown', { all, f: forbid('when { resource.protected }') }, unknownProtection, denied(/policy f/, 'f')],
  ['a forbid for unprotected guests, where that is unknown', { all, f: forbid('unless { resource.protected }') }, unknownProtection, denied(/policy f/, 'f')],
  ['a forbid for a group above the risk of the action', { all, f: forbid('', 'action in Action::"destructive"') }, start(), allowed('all')],
  ['a forbid for the group that the plan raises it to', { all, f: forbid('', 'action in Action::"destructive"') }, start({ risk: 'destructive' }), denied(/policy f/, 'f')],
  ['a forbid for its own group, where the plan names a lower one', { all, f: forbid('', 'action in Action::"routine"') }, start({ risk: 'read' }), denied(/policy f/, 'f')],
  ['a forbid by name, where the plan raises the risk', { all, f: forbid('', START) }, start({ risk: 'disruptive' }), denied(/policy f/, 'f')],
  ['a condition about the group of another action', { a: permit('when { Action::"ct.destroy" in Action::"changes" }') }, start(), allowed('a')],
  ['a condition that names the action, whose risk is raised', { a: permit('when { Action::"ct.start" in Action::"destructive" }') }, start({ risk: 'destructive' }), allowed('a')],
])('the verdict with %s', (_, texts, question, verdict) => {
  const judge = judgeBy(texts);
  expect(judge.decide(question)).toEqual(verdict);
  expect(judge.allows(question)).toBe(judge.decide(question).answer === 'allowed');
});

test('each reason of a refusal is said once', () => {
  const saying = (words: string) => `@says("${words}") ${forbid()}`;
  const { why } = judgeBy({ f: saying('No.'), g: saying('No.'), h: saying('Never.') }).decide(start());
  expect(why.split(' ').sort()).toEqual(['Never.', 'No.']);
});

test('one permit that names the override is enough, beside one for everything', () => {
  expect(judgeBy({ all, named: permit('', only('break-glass')) }).allows(override)).toBe(true);
});

test('one judge keeps the answers for an action at two risks apart', () => {
  const judge = judgeBy({ all, f: forbid('', 'action in Action::"destructive"') });
  expect(['routine', 'destructive'].map((risk) => judge.allows(start({ risk })))).toEqual([true, false]);
});

test('the judge tells what its policies read', () => {
  const judge = judgeBy({
    a: permit('when { resource has pool && ["dev", "web"].contains(resource.pool) }', START),
    f: forbid('when { resource.protected && resource has pool && resource.pool == "dev" }', DESTROY),
    g: forbid('when { resource.protected }', only('script.tidy')),
  });
  const actions = ['help', 'ct.start', 'ct.destroy', 'ct.fly'];
  expect(judge.pools).toEqual(['dev', 'web']);
  expect(actions.map((action) => judge.riskOf(action))).toEqual(['read', 'routine', 'destructive', undefined]);
  expect(actions.map((action) => judge.ignoresResource(action))).toEqual([true, false, false, false]);
  expect(actions.map((action) => judge.asksProtection(action))).toEqual([false, false, true, false]);
});

test('roles that Cedar cannot use stop the start, not the first request', () => {
  expect(() => new CedarJudge({ ...smallPolicies({ all }), roles: new Map() })).toThrow('policies were not loaded');
});

describe('several aspects', () => {
  const aspect = (action: string, more: Partial<PolicyAspect> = {}): PolicyAspect => ({
    action,
    resource: robotoff,
    context: { risk: 'routine' },
    ...more,
  });
  const first = aspect('ct.start');
  const destroy = aspect('ct.destroy');
  const covered = aspect('ct.destroy', { permitted: true });
  const starts = permit('', START);

  const forbidsDeleting = forbid('when { context.effects.contains("deletes") }');

  // biome-ignore format: this is a table
  test.each<[string, Texts, PolicyAspect[], object, number?]>([
    ['each has its permit', { starts, b: permit('', DESTROY) }, [destroy], allowed('starts', 'b')],
    ['one has no permit', { starts }, [destroy], unpermitted(/ct\.destroy/), 0],
    ['one is covered by the permit of another', { starts }, [covered], allowed('starts')],
    ['one is covered, and its twin is not', { starts }, [covered, destroy], unpermitted(/ct\.destroy/), 1],
    ['one is covered but forbidden', { starts, f: forbid('', DESTROY) }, [covered], denied(/policy f/, 'f'), 0],
    ['one is covered but cannot be asked', { starts }, [{ ...covered, resource: request() }], denied(/could not be asked/), 0],
    ['one needs a click', { all, f: forbid('unless { context.confirmed }', DESTROY) }, [destroy], needsClick('f')],
    ['the first needs a click, and the second has no permit', { starts, click }, [destroy], unpermitted(/ct\.destroy/), 0],
    ['two are refused alike', { starts }, [destroy, { ...destroy }], unpermitted(/ct\.destroy/), 0],
    ['one differs only in its effects', { all, f: forbidsDeleting }, [aspect('ct.start', { context: { risk: 'routine', effects: ['deletes'] } })], denied(/policy f/, 'f'), 0],
    ['one differs only in its guest', { all, f: forbid('when { resource.vmid == 7 }') }, [aspect('ct.start', { resource: { ...robotoff, vmid: 7 } })], denied(/policy f/, 'f'), 0],
  ])('where %s', (_, texts, others, verdict, refused) => {
    const decision = judgeBy(texts).decideAll(start(), [first, ...others]);
    expect(decision.verdict).toEqual(verdict);
    expect(decision.refused).toBe(refused === undefined ? undefined : others[refused]);
  });

  const twoForLast = 'unless { context.approvals.sre >= (if resource.vmid == 1 then 2 else 1) }';
  const ownRule = forbid('when { resource.vmid == 1 } unless { context.approvals.sre >= 3 }');

  test.each<[number, Texts, number]>([
    [40, {}, 2],
    [41, {}, 1],
    [41, { ownRule }, 3],
  ])('of %i guests, all are searched or one for each set of policies: %#', (count, more, need) => {
    const guest = (vmid: number) => aspect('ct.start', { resource: { ...robotoff, vmid } });
    const others = Array.from({ length: count - 1 }, (_, index) => guest(count - 1 - index));
    const judge = judgeBy({ all, f: forbid(twoForLast), ...more });
    expect(judge.decideAll(start(), [guest(count), ...others]).verdict.needs).toEqual([
      { kind: 'approvals', role: 'sre', have: 0, need },
    ]);
  });
});

const approving = (role: string, condition = 'true') =>
  `permit (principal in Role::"${role}", ${only('approve')}, resource) when { ${condition} };`;

// biome-ignore format: this is a table
test.each<[string, Texts, PolicyResource?]>([
  ['operator', {}],
  ['viewer', { a: approving('viewer') }],
  ['admin', { a: approving('admin') }],
  ['sre', { a: approving('admin'), b: approving('sre') }],
  ['sre', { a: approving('sre', 'resource.requester != principal.id && context.secondFactor') }],
  ['sre', { a: approving('sre', 'resource.cluster == "ovh" && resource.action == "ct.start" && resource.risk == "routine" && resource.person == ""') }],
  ['sre', { a: approving('sre', 'resource.cluster == ""') }, { type: 'Bot' }],
])('a vote of anybody is asked of %s, the weakest role that may approve: %#', (role, texts, resource = robotoff) => {
  const judge = judgeBy({ starts: permit('', START), f: forbid('unless { context.approvers > 0 }', START), ...texts });
  const { needs } = judge.decide({ ...start(), resource });
  expect(needs).toEqual([{ kind: 'approvals', role, have: 0, need: 1 }]);
});

test('a refusal says in plain words which role lacks which permission', () => {
  expect(judge().decide(ask('vera', 'ct.start')).why).toBe('No policy permits ct.start for role viewer.');
  expect(judge().decide(ask('nobody', 'ct.list')).why).toBe(
    'You hold no role here, and no policy permits ct.list without one.',
  );
});

test('the first question, before there is a plan, refuses only what no approval can lift', () => {
  const cluster = { type: 'Cluster', cluster: 'ovh' } as const;
  expect(judge().decide(ask('ada', 'ct.destroy', cluster, { early: true })).answer).toBe('allowed');
  expect(judge().decide(ask('olga', 'ct.destroy', cluster, { early: true })).answer).toBe('denied');
  expect(judge().decide(ask('ada', 'ct.destroy', cluster, { early: true, readonly: true })).answer).toBe('denied');
});

describe('whatever goes wrong is a no', () => {
  const boom = site({
    'boom.cedar': `// Multiplies until it overflows.
@id("site.boom")
forbid (principal, action in Action::"read", resource)
when { context.minuteOfDay * 9223372036854775807 > 3 };`,
  });

  test('an error inside a forbid refuses instead of skipping the forbid', () => {
    const verdict = judge({ siteDir: boom }).decide(ask('ada', 'ct.list'));
    expect(verdict.answer).toBe('denied');
    expect(verdict.policies).toEqual(['site.boom']);
    expect(verdict.why).toMatch(/^Policy site\.boom failed: integer overflow/);
    expect(judge({ siteDir: boom }).allows(ask('ada', 'ct.list'))).toBe(false);
  });

  test('an action nobody registered is refused by name', () => {
    const verdict = judge().decide(ask('ada', 'ct.explode'));
    expect(verdict.answer).toBe('denied');
    expect(verdict.why).toContain('Action::"ct.explode"');
  });

  test('numbers that are none, and a role that does not exist, never open anything', () => {
    for (const approvers of [Number.NaN, 1.5, Number.POSITIVE_INFINITY]) {
      expect(judge().decide(ask('ada', 'ct.destroy', robotoff, { approvers })).answer).toBe('denied');
    }
    const ghost = { ...ask('x', 'ct.list'), person: { id: 'x', roles: ['ghost', '__proto__'] } };
    expect(judge().decide(ghost).answer).toBe('denied');
    expect(judge().decide(ask('ada', 'ct.create', robotoff, votesOf(3, 'ghost'))).answer).toBe('needs');
  });

  test('hostile text in every field is only text', () => {
    const nasty = '"]; permit(principal, action, resource); //\u202e\u0000';
    const guest = { ...robotoff, cluster: nasty, name: nasty, node: nasty, tags: [nasty], pool: nasty };
    const context = { ...tuesday, channel: nasty, platform: nasty, riskCodes: [nasty], reason: nasty };
    const answerFor = (role: string) =>
      judge().decide({ person: { id: nasty, roles: [role] }, action: 'ct.list', resource: guest, context }).answer;
    expect([nasty, 'viewer'].map(answerFor)).toEqual(['denied', 'allowed']);
  });
});
