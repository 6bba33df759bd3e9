import { describe, expect, test } from 'vitest';
import { reportNodeBack } from '../../../../../src/monitoring/detectors/nodes/back.ts';
import { type AlertState, alertStateAfter, reportedBy } from '../../alert-state.ts';
import { cutOff } from '../../node-timelines.ts';
import { NOW } from '../../sample-resources.ts';
import { told } from '../../timeline.ts';

describe('a node is back', () => {
  const failedMove = (move: object = {}, request = 'started') => ({
    request,
    move: { failed: true, from: 'ovh2', ...move },
  });

  // biome-ignore format: this is a table
  test.each<[string, object, object | undefined, AlertState, string]>([
    ['after a failover', {}, undefined, 'resolved', 'node-back info'],
    ['after a moment, with nothing moved', { moved: 0, confirmed: false }, undefined, 'resolved', 'node-unreachable-brief warning'],
    ['after longer, with nothing moved', { moved: 0 }, undefined, 'resolved', 'node-back info'],
    ['after a shutdown', { kind: 'node-shutdown', moved: 0, confirmed: false }, undefined, 'resolved', 'node-back info'],
    ['and a guest was given up', { givenUp: [103] }, undefined, 'no longer seen', 'node-back info'],
    ['and a guest is down since its failover', {}, failedMove(), 'stays open', 'node-back info'],
    ['and that guest runs again', {}, failedMove({ endedAt: NOW }), 'resolved', 'node-back info'],
    ['and that guest is meant to be stopped', {}, failedMove({}, 'stopped'), 'resolved', 'node-back info'],
    ['and that guest is of another node', {}, failedMove({ from: 'ovh3' }), 'resolved', 'node-back info'],
  ])('%s', (_, more, service, alertState, kind) => {
    const outage = { kind: 'node-lost', startedAt: NOW - 600, guests: [], stillDown: [], moved: 1, confirmed: true, said: 'x', rescue: [], ...more };
    const node = { open: outage } as { open?: object; unsolved?: object };
    const services = service ? { 'ct:103': service } : {};
    const news = reportedBy((context) => reportNodeBack(context, 'ovh2', node as never, outage as never), { services });
    expect([alertStateAfter(news), `${news[0]?.kind} ${news[0]?.severity}`]).toEqual([alertState, kind]);
    expect([node.open, node.unsolved]).toEqual([undefined, alertState === 'stays open' ? outage : undefined]);
  });

  // biome-ignore format: this is a table
  test.each<[string, object, object | undefined, object]>([
    ['after a failover', {}, undefined, {}],
    ['after a moment', { moved: 0, confirmed: false, said: undefined }, undefined, { instead: ['node-lost'] }],
    ['and a guest is down', {}, failedMove(), { stillDown: [], up: NOW }],
    ['with changes that only it has', { rescue: [{ job: '103-0' }] }, undefined, { rescue: [{ job: '103-0' }] }],
  ])('%s, and these facts go with it', (_, more, service, facts) => {
    const outage = { kind: 'node-lost', startedAt: NOW - 600, guests: [], stillDown: [], moved: 1, confirmed: true, said: 'x', rescue: [], ...more };
    const services = service ? { 'ct:103': service } : {};
    const news = reportedBy((context) => reportNodeBack(context, 'ovh2', { open: outage, cutSilent: true } as never, outage as never), { services });
    expect(news).toMatchObject([{ incident: 'node/ovh2', node: 'ovh2', at: NOW, startedAt: NOW - 600 }]);
    expect({ ...news[0]?.facts, followed: undefined }).toEqual(facts);
  });

  // biome-ignore format: this is a table
  test.each<[string, object, object, AlertState]>([
    ['has never started', {}, { node: 'ovh1', status: 'stopped' }, 'no longer seen'],
    ['has started since the last report', {}, { node: 'ovh1', status: 'running' }, 'resolved'],
    ['has run, and was stopped again', { upAt: NOW - 60 }, { node: 'ovh1', status: 'stopped' }, 'resolved'],
    ['was given back', {}, { node: 'ovh2', status: 'stopped' }, 'resolved'],
  ])('and a guest that a person has recovered %s', (_, more, listed, alertState) => {
    const recovered = [{ vmid: 205, type: 'qemu', name: 'build', to: 'ovh1', ...more }];
    const outage = { kind: 'node-lost', startedAt: NOW - 600, guests: [], stillDown: [], moved: 0, confirmed: true, said: 'x', rescue: [], recovered };
    const news = reportedBy((context) => reportNodeBack({ ...context, world: { ...context.world, guests: { 205: listed } } } as never, 'ovh2', {} as never, outage as never));
    expect([alertStateAfter(news), news[0]?.text.includes('205 build')]).toEqual([alertState, alertState !== 'resolved']);
  });

  const cutOff = { cutSince: NOW - 600, answeredAt: NOW };
  // biome-ignore format: this is a table
  test.each<[string, object, object, RegExp, [] | undefined]>([
    ['from a failover', {}, cutOff, /is back, after 10 min$/, undefined],
    ['and that was found late', { isFoundLate: true }, {}, /is back, after at most 10 min$/, undefined],
    ['after a moment', { moved: 0, confirmed: false }, {}, /answers again/, undefined],
    ['and had only lost its quorum', { moved: 0 }, cutOff, /ran all the time/, []],
    ['and had fallen silent without quorum', { moved: 0 }, { ...cutOff, cutSilent: true }, /is back/, undefined],
    ['and was never cut off', { moved: 0 }, {}, /is back/, undefined],
  ])('%s, which its words say', (_, more, node, text, stillDown) => {
    const outage = { kind: 'node-lost', startedAt: NOW - 600, guests: [], stillDown: [], moved: 1, confirmed: true, said: 'x', rescue: [], ...more };
    const news = reportedBy((context) => reportNodeBack(context, 'ovh2', { ...node } as never, outage as never));
    expect(news).toMatchObject([{ text: expect.stringMatching(text), facts: { stillDown } }]);
  });

  test.each([
    [{}, ['node-lost opens', 'node-back goes-on']],
    [{ said: 'x' }, ['node-back goes-on']],
  ])('and its outage is posted first unless it was: %j', (more, said) => {
    const lists = { guests: [], stillDown: [], movedStopped: [], rescue: [] };
    const outage = {
      kind: 'node-lost',
      startedAt: NOW - 600,
      moved: 1,
      confirmed: true,
      ...lists,
      ...more,
    };
    const news = reportedBy((context) => reportNodeBack(context, 'ovh2', {} as never, outage as never, true), {
      nodes: {},
      jobs: {},
    });
    expect(news.map(({ kind, phase }) => `${kind} ${phase}`)).toEqual(said);
  });

  test('but since an unknown time, which is a fault of the program', () => {
    const unsolved = {} as never;
    expect(() => reportedBy((context) => reportNodeBack(context, 'ovh2', { unsolved } as never, unsolved))).toThrow(
      /since when/,
    );
  });

  test('and its last guest runs only later, so the alert ends with the time of its return', () => {
    const outage = {
      kind: 'node-lost',
      guests: [],
      startedAt: NOW - 600,
      stillDown: [],
      moved: 1,
      confirmed: true,
      said: 'x',
      rescue: [],
    };
    const node = { unsolved: outage, backAt: NOW - 300 };
    const news = reportedBy((context) => reportNodeBack(context, 'ovh2', node as never, outage as never));
    expect([alertStateAfter(news), news[0]?.at]).toEqual(['resolved', NOW - 300]);
    expect(node).toStrictEqual({ backAt: NOW - 300 });
  });
});

test('a node that was cut off and answered all the time was never down, nor were its guests', () => {
  const line = cutOff(true);
  line.node('ovh2', { quorate: true, state: 'online' }).until(300);
  const back = told(line.observations).at(-1)!;
  expect(back.text).toMatch(/^ovh2 has quorum again, after .*; it ran all the time$/);
  expect(back.facts?.stillDown).toEqual([]);
});
