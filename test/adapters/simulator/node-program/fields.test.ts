import { expect, test } from 'vitest';
import { answerOfTwinAlone } from '../../ssh/agent/field-checks.ts';
import { openTwin } from '../../ssh/agent/twin.ts';

const marker = 'bascule:run-1';
const request = (verb: string, args: object) => Buffer.from(JSON.stringify({ v: 1, id: 'a', verb, mode: 'run', args }));

test('in tests, a value that the twin would take is refused in the words of the Perl', async () => {
  const { agent } = await openTwin({ vmid: 103 });
  for (const [verb, args, why] of [
    ['ha.add', { vmid: 103, type: 'ct', state: 'running', marker }, 'state is not started'],
    ['jump.keys.set', { user: 'bascule-jump', marker, lines: [`no key ${marker}`] }, 'lines[0] is not a key line'],
    ['system.facts', { ask: { pings: { to: [{ address: 'example.org' }] } } }, 'is not an IP address'],
  ] as const)
    expect((await agent.answer(request(verb, args))).stdout).toContain(why);
  expect(agent.effects.all).toEqual([]);
});

test('without the Perl, as in the demo, wrong types and names that lead out of a guest are still refused', async () => {
  const { agent } = await openTwin({ vmid: 103 });
  for (const [verb, args] of [
    ['ct.users', { vmid: 103, sudo: true }],
    ['ct.users', { vmid: 103, homes: 'yes' }],
    ['file.show', { vmid: 103, from: 'live', path: '/etc/../..' }],
    ['file.show', { vmid: 103, from: 'live', pathBase64: btoa('/..') }],
    ['ct.script', { vmid: 103, run: '../x', script: '#!/bin/sh\n' }],
    ['ct.user.ensure', { vmid: 103, user: '../x', marker, sudo: false }],
    ['proxy.remove', { vmid: 103, domain: 'a/../b' }],
    ['file.restore', { vmid: 103, run: 'r', path: '/etc/hosts', from: 's1', overwrite: false, stamp: '/../x' }],
  ] as const) {
    const { stdout } = await answerOfTwinAlone.call(agent, request(verb, args));
    expect(JSON.parse(stdout).error.kind, verb).toBe('bad-input');
  }
});
