import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { Person } from '../../../src/core/people/person.ts';
import type { PolicyQuestion } from '../../../src/core/people/policy.ts';
import { currentDeadline } from '../../../src/core/waiting/bystanders.ts';
import { Deadline } from '../../../src/core/waiting/deadline.ts';
import { fakeView, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { START } from '../runs/scripted.ts';
import { approvals, guest, PLACE, PLAN, sample } from './samples.ts';
import { alice, asking, commandOf, MINUTE_OF_START, nightly, planningOf, type Scenario } from './scripted-planning.ts';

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
