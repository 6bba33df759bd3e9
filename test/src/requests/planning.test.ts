import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { Person } from '../../../src/core/people/person.ts';
import type { PolicyNeed, PolicyQuestion } from '../../../src/core/people/policy.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { Vote } from '../../../src/core/plans/request.ts';
import { currentDeadline } from '../../../src/core/waiting/bystanders.ts';
import { Deadline } from '../../../src/core/waiting/deadline.ts';
import { Planning } from '../../../src/requests/planning.ts';
import { fakeView, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { START } from '../runs/scripted.ts';
import { approvals, guest, PLACE, PLAN, sample, vote } from './samples.ts';

/** What planning asks the policies, and what it makes of their answers. The clusters are off and lab. */

const alice = { id: 'alice', name: 'Alice', roles: ['operator'], accounts: {} };
const nightly = { ...alice, schedule: 'snapshots' } as Person;
const asking = { person: alice, place: PLACE, cluster: 'off' };
/** START is 11:06 in UTC, and Tokyo is nine hours ahead. */
const MINUTE_OF_START = 20 * 60 + 6;

interface Scenario {
  /** A question is refused if this pattern matches `ACTION TYPE CLUSTER/NAME`. */
  readonly refuses?: RegExp;
  readonly needs?: (question: PolicyQuestion) => PolicyNeed[];
  readonly ignoresResource?: string;
  readonly asksProtection?: string;
  readonly identity?: object;
  readonly parts?: object;
}

function planningOf({ refuses, needs: needsOf, ignoresResource, asksProtection, identity, parts }: Scenario = {}) {
  const asked: PolicyQuestion[] = [];
  function decide(question: PolicyQuestion) {
    asked.push(question);
    const { type, cluster, vmid, node } = question.resource as Record<string, unknown>;
    if (refuses?.test(`${question.action} ${type} ${cluster}/${vmid ?? node}`))
      return { answer: 'denied', needs: [], policies: [], why: 'forbidden' };
    const needs = needsOf?.(question) ?? [];
    return { answer: needs.length > 0 ? 'needs' : 'allowed', needs, policies: ['a', 'b'], why: '' };
  }
  const judge = {
    decide,
    pools: [],
    allows: (question: PolicyQuestion) => decide(question).answer === 'allowed',
    decideAll: (question: PolicyQuestion, [first]: PolicyQuestion[]) => ({
      verdict: decide({ ...question, action: first!.action, resource: first!.resource }),
    }),
    riskOf: (action: string) => (action === 'ct.start' ? 'routine' : undefined),
    ignoresResource: (action: string) => action === ignoresResource,
    asksProtection: (action: string) => action === asksProtection,
  };
  const readerOf = (name: string) => fakeView({ ...fourNodes(), name });
  const server = (cluster: string) => ({ cluster, url: 'https://pbs.example:8007', fingerprints: ['AA:BB'] });
  const planning = new Planning({
    ...{ judge, checks: [], clock: { now: () => START }, ssh: new Map(), defaults: new Map([['off', {}]]) },
    registry: { commands: new Map() },
    config: {
      ...{ clusters: { off: { zone: 'Asia/Tokyo' }, lab: {}, unconnected: {} }, roles: {}, store: { file: 'x' } },
      pbs: { near: server('off'), far: server('lab') },
    },
    clusters: new Map(['off', 'lab', 'unconfigured'].map((name) => [name, { reader: () => readerOf(name) }])),
    readOnly: { holdOn: (cluster: string) => (cluster === 'lab' ? {} : undefined) },
    people: { identify: () => ({ person: alice, ...identity }) },
    store: {
      setting: async () => undefined,
      reserved: () => [],
      requests: async () => [sample(), sample({ id: 'r2', cluster: 'lab' })],
      searchAudit: () => ['off', 'lab'].map((cluster) => ({ body: { cluster } })),
    },
    ...parts,
  } as never);
  return { planning, asked, reader: readerOf('off') as never };
}

/** A command without steps, which keeps the context that it is planned with. */
function commandOf(more: Partial<Plan> = {}) {
  const command = {
    ...{ name: 'ct start', action: 'ct.start', risk: 'routine', context: {} as PlanContext },
    plan(_values: object, context: PlanContext) {
      command.context = context;
      return { ...PLAN, steps: [], ...more };
    },
  };
  return command as typeof command & Parameters<Planning['plan']>[0];
}

const vmidsIn = async ({ guests }: PlanContext['reader']) => (await guests()).map(({ vmid }) => vmid);

test.each([
  ['off', 'Asia/Tokyo', false],
  ['lab', 'UTC', true],
  ['gone', 'UTC', false],
])('the policies judge %s in the zone %s', (cluster, zone, readonly) => {
  const { planning } = planningOf();
  expect(planning.scene(alice, PLACE, cluster)).toMatchObject({ zone, readonly, now: START });
  expect(planning.isReadOnly(cluster)).toBe(readonly);
});

describe('what a person sees', () => {
  test.each<[Scenario, number[]]>([
    [{ refuses: /^guest.see Guest off\/110/ }, [103, 117, 200]],
    [{ refuses: /^guest.see Guest off\/110/, ignoresResource: 'guest.see' }, [103, 110, 117, 200]],
    [{ refuses: /^guest.see/, ignoresResource: 'guest.see' }, []],
  ])('of the guests: %#', async (scenario, vmids) => {
    const { planning, reader } = planningOf(scenario);
    expect(await vmidsIn(planning.viewFor(alice, PLACE, reader))).toEqual(vmids);
  });

  test.each([
    [undefined, undefined, undefined],
    ['guest.see', false, false],
    ['file.contents', undefined, false],
  ])('carries its protection where the policies on %s ask for it', async (asksProtection, listed, found) => {
    const { planning } = planningOf({ asksProtection });
    const whole = fakeView(fourNodes());
    const guests = async () => (await whole.guests()).map((one) => ({ ...one, protection: undefined }));
    const view = planning.viewFor(alice, PLACE, { ...whole, guests } as never);
    expect([(await view.guests())[0], await view.findGuest('103')]).toMatchObject([
      { vmid: 103, protection: listed },
      { vmid: 103, protection: found },
    ]);
  });

  test('of nodes, clusters, requests and names is asked about as reading', async () => {
    const refuses =
      /^(node.see Node off\/ovh[23]|(cluster.see Cluster|request.see Request) lab|guest.see Guest off\/1$)/;
    const { planning, reader, asked } = planningOf({ refuses });
    const view = planning.viewFor(alice, PLACE, reader);
    expect((await view.nodes()).map(({ name }) => name)).toEqual(['ovh1', 'ovh4']);
    expect(await vmidsIn(view)).toHaveLength(4);
    expect(planning.visibleClusters(alice, PLACE)).toEqual(['off', 'unconfigured']);
    expect(await planning.records(alice, PLACE).requests({} as never)).toMatchObject([{ id: 'r1' }]);
    expect(await planning.records(alice, PLACE).search({} as never)).toEqual([{ body: { cluster: 'off' } }]);
    const labels = [1, 2].map((vmid) => planning.labelGuest(guest(vmid), alice, PLACE));
    expect(labels).toEqual([expect.stringContaining('may not see'), 'CT 2 web']);
    const nodes = ['ovh4', 'ovh2', 'ovh3'].map((node) => ({ cluster: 'off', name: node, node }));
    const names = planning.namesFor(asking, [...nodes, { cluster: 'off', name: 'nas' }] as never);
    expect(names).toEqual([expect.stringContaining('may not see'), 'nas', 'ovh4']);
    expect(new Set(asked.map(({ context }) => context.risk))).toEqual(new Set(['read']));
  });

  test('includes a storage that belongs to no node, even without any node', () => {
    const { planning } = planningOf({ refuses: /^node.see/ });
    expect(planning.namesFor(asking, [{ cluster: 'off', name: 'nas' }] as never)).toEqual(['nas']);
  });
});

test.each([
  ['off', 'read', true, false],
  ['off', 'routine', true, true],
  ['lab', 'routine', false, true],
])('an action in %s with the risk %s is judged before its details are known', (cluster, risk, isDenied, early) => {
  const { planning, asked } = planningOf({ refuses: /^ct.start Cluster off/, needs: () => [approvals()] });
  expect(planning.isDenied(alice, PLACE, cluster, 'ct.start', risk)).toBe(isDenied);
  expect(asked).toMatchObject([{ context: { risk, early } }]);
});

describe('a plan', () => {
  test.each([
    ['gone', { kind: 'not-found', next: expect.stringContaining('off, lab') }],
    ['unconnected', { kind: 'not-found' }],
    ['unconfigured', { kind: 'not-found' }],
    ['lab', { kind: 'internal' }],
  ])('cannot be made for the cluster %s', async (cluster, failure) => {
    await expect(planningOf().planning.plan(commandOf(), {}, { ...asking, cluster })).rejects.toMatchObject({
      failure,
    });
  });

  test('knows only the clusters and backup servers that its asker sees', async () => {
    const { planning, asked } = planningOf({ refuses: /^cluster.see Cluster lab|^ct.stop Cluster off/ });
    const command = commandOf();
    expect(await planning.plan(command, {}, asking)).not.toHaveProperty('notes');
    const { clusters, backupServers, everything, heldBack, underWay } = command.context;
    expect(clusters.map(({ name, reader, isDenied }) => [name, reader.name, isDenied?.('ct.stop')])).toEqual([
      ['off', 'off', true],
      ['unconfigured', 'unconfigured', false],
    ]);
    expect(asked.at(-1)?.context.risk).toBe('routine');
    const storage = { settings: { fingerprint: 'aa:bb' } } as never;
    expect(backupServers?.map(({ name, serves }) => [name, serves(storage)])).toEqual([['near', true]]);
    expect([everything.name, heldBack, await underWay()]).toMatchObject(['off', undefined, [{}, {}]]);
  });

  test('reaches GitHub, roles, orders and the nodes through its context', async () => {
    const nodes = { has: () => true };
    const parts = {
      github: { keys: (login: string) => [`key of ${login}`] },
      people: { roleSourcesOf: (id: string) => [`role of ${id}`] },
      orders: (cluster: string) => ({ keepOff: [cluster] }),
      ssh: new Map([['off', { reader: nodes }]]),
    };
    const command = commandOf();
    await planningOf({ parts }).planning.plan(command, {}, asking);
    const { github, rolesOf, keepOffOrders, clusters, root } = command.context;
    const answers = [await github.keys('ben'), await rolesOf('ben'), await keepOffOrders(), root];
    expect(answers).toEqual([['key of ben'], ['role of ben'], ['off'], '/pve ']);
    expect(clusters.map((cluster) => cluster.nodes.has('ovh1'))).toEqual([true, false, false]);
  });

  test.each([[undefined], [['its own']]])('with the notes %j also names who did not answer', async (notes) => {
    const missed = [{ cluster: 'off', name: 'ovh2', node: 'ovh2' }];
    const spy = vi.spyOn(Deadline.prototype, 'missed', 'get').mockReturnValue(missed);
    onTestFinished(() => spy.mockRestore());
    const plan = await planningOf().planning.plan(commandOf({ notes }), {}, asking);
    expect(plan.notes).toEqual([...(notes ?? []), expect.stringMatching(/^Not checked: ovh2,/)]);
  });

  test.each([
    [alice, true],
    [nightly, false],
  ])('is checked again in its run, under a deadline only for a person: %#', async (person, hasDeadline) => {
    const seen: unknown[] = [];
    const inspect = (_changes: unknown, { previous }: PlanContext) => {
      seen.push(previous, currentDeadline() !== undefined);
      return {};
    };
    const { planning } = planningOf({ parts: { checks: [{ inspect }] } });
    const next = { part: { kind: 'work', steps: PLAN.steps }, steps: PLAN.steps } as never;
    expect(await planning.checkNextSteps(sample(), next, person)).toMatchObject({ guests: [{ vmid: 103 }] });
    expect(seen).toEqual([PLAN, hasDeadline]);
  });

  // After ten minutes, a policy wants an approval of whatever has no reason.
  const needs = ({ context }: PolicyQuestion) =>
    context.minuteOfDay >= MINUTE_OF_START + 10 && context.reason === '' ? [approvals()] : [];

  test.each<[string, Person, Record<string, unknown>, boolean]>([
    ['without a reason', alice, {}, true],
    ['with a reason that is no text', alice, { reason: 7 }, true],
    ['with a reason', alice, { reason: 'fire' }, false],
    ['of a schedule', nightly, {}, false],
  ])('%s that outlasts a window', async (_, person, values, warns) => {
    const command = commandOf({ expectedSeconds: 3600, observations: [{ label: 'Free', value: '1 GiB' }] });
    const { observations } = await planningOf({ needs }).planning.plan(command, values, { ...asking, person });
    expect(observations.map(({ label }) => label)).toEqual(
      warns ? [expect.stringMatching(/window/), 'Free'] : ['Free'],
    );
    expect(command.context.heldBack !== undefined).toBe(person === nightly);
  });

  test.each([
    [{ vmid: '110' }, [110]],
    [{}, [103, 110, 117, 200]],
  ])('that is rehearsed with %j sees the guests %j, and all nodes and requests', async (values, vmids) => {
    const command = commandOf();
    await planningOf({ refuses: /see/ }).planning.rehearse(command, values, 'off');
    const { reader, clusters, records, asker } = command.context;
    expect([await vmidsIn(reader), (await reader.nodes()).length]).toEqual([vmids, 4]);
    expect([clusters, asker]).toMatchObject([[{ name: 'off', reader }], { id: 'bascule', roles: [] }]);
    expect(await records.requests({} as never)).toHaveLength(2);
  });
});

test('a node of a cluster that has left the config may be on', async () => {
  const why = await planningOf().planning.whyNodeMayBeOn('gone', { node: 'ovh2', since: 0 }, 0);
  expect(why).toMatch(/no longer in the config/);
});

const ofGuests = ({ resource }: PolicyQuestion) => (resource.type === 'Guest' ? [approvals()] : []);

test.each<[string, Scenario, RegExp | undefined]>([
  ['allows it', {}, undefined],
  ['forbids it for the guest', { refuses: /Guest off/ }, /^forbidden$/],
  ['wants an approval for the guest', { needs: ofGuests }, /policy a, b requires/],
  ['binds the whole cluster', { refuses: /(Guest|Cluster) off/ }, undefined],
  ['never looks at guests', { refuses: /Guest/, ignoresResource: 'ct.start' }, undefined],
])('why a schedule leaves a guest out if a policy %s', (_, scenario, why) => {
  const { planning, asked } = planningOf(scenario);
  const heldBack = planning.heldBack(nightly, PLACE, 'off');
  expect(heldBack('ct.start', guest(103) as never)).toEqual(why && expect.stringMatching(why));
  expect(asked.filter(({ context }) => context.risk !== 'routine')).toEqual([]);
});

const factorOf = (of: 'approvers' | 'requester'): PolicyNeed => ({ kind: 'second-factor', of });
const CANNOT = { needs: [], why: expect.stringContaining('only people can give') };

// biome-ignore format: this is a table
test.each<[string, object, PolicyNeed[], object?]>([
  ['a person', {}, [{ kind: 'reason' }]],
  ['a person whose roles are unknown', { doubt: 'silent' }, [approvals()], { needs: [approvals()], why: 'silent', doubt: 'silent' }],
  ['a schedule, from others', { person: nightly }, [approvals(), factorOf('approvers')]],
  ['a schedule, with a reason', { person: nightly }, [approvals(), { kind: 'reason' }], CANNOT],
  ['a schedule, with its second factor', { person: nightly }, [factorOf('requester')], CANNOT],
])('what is needed for %s', async (_, identity, needs, shown = { needs, why: '' }) => {
  const { planning } = planningOf({ identity, needs: () => needs });
  expect(await planning.currentNeeds(sample())).toMatchObject(shown);
  expect(await planning.currentNeeds(sample({ state: 'approved' }))).toEqual({ needs: [], why: '' });
});

describe('a decision', () => {
  const hidden = /^guest.see Guest off\/2/;

  test.each<[string, RegExp | undefined, string, RegExp]>([
    ['approve', undefined, 'allowed', /^$/],
    ['approve', hidden, 'denied', /may not see/],
    ['break-glass', hidden, 'denied', /may not see/],
    ['deny', hidden, 'allowed', /^$/],
    ['approve', /./, 'denied', /^forbidden$/],
  ])('to %s where %s is refused', (verb, refuses, answer, why) => {
    const request = sample({}, { guests: [guest(1), guest(2)] });
    const verdict = planningOf({ refuses }).planning.mayDecide(verb, request, alice, PLACE);
    expect(verdict).toMatchObject({ answer, needs: [], why: expect.stringMatching(why) });
  });

  test('is asked about now and without a second factor, unless the caller says otherwise', () => {
    const { planning, asked } = planningOf();
    planning.mayDecide('deny', sample(), alice, PLACE);
    planning.mayDecide('deny', sample(), alice, PLACE, true, 0);
    expect(asked.map(({ context }) => context)).toMatchObject([
      { risk: 'control', secondFactor: false, minuteOfDay: MINUTE_OF_START },
      { risk: 'control', secondFactor: true, minuteOfDay: 9 * 60 },
    ]);
  });
});

describe('the votes that the policies are told of', () => {
  const factor = { factor: true };

  // biome-ignore format: this is a table
  test.each<[string, Vote[], PolicyNeed[], object, number]>([
    ['an approval and a reason', [vote('ben'), vote('alice', 'confirm', { reason: 'fire' })], [], { approvers: 1, confirmed: true, reason: 'fire' }, 1],
    ['an override', [vote('ben', 'break-glass')], [], { approvers: 9, approvals: { operator: 9, admin: 9 }, secondFactor: false }, 1],
    ['an override with a second factor', [vote('ben', 'break-glass', factor)], [], { approvers: 9, secondFactor: true }, 1],
    ['approvals with the second factor that they need', [vote('ben', 'approve', factor)], [factorOf('approvers')], { approvers: 1 }, 1],
    ['one without it', [vote('ben', 'approve', factor), vote('nina')], [factorOf('approvers')], { approvers: 1, secondFactor: true }, 2],
  ])('%s', (_, votes, needs, context, questions) => {
    const { planning, asked } = planningOf({ needs: () => needs });
    planning.judge(sample(), votes, alice, PLACE);
    expect([asked.at(-1)?.context, asked.length]).toMatchObject([context, questions]);
  });

  test.each([
    ['alice', { orProof: true }],
    ['ben', {}],
  ])('may be a proof of Alice only about herself: %s', (id, more) => {
    const { planning } = planningOf({ needs: () => [approvals(1, { orProof: true }), { kind: 'proof' }] });
    const request = sample({}, { target: { kind: 'person', id, name: id } });
    expect(planning.judge(request, [], alice, PLACE).needs).toEqual([approvals(1, more), { kind: 'proof' }]);
  });
});
