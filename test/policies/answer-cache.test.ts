import { describe, expect, test } from 'vitest';
import { AnswerCache } from '../../policies/answer-cache.ts';
import type { PolicyQuestion } from '../../src/core/people/policy.ts';
import { guest, parse, policiesOf } from './parsed-policies.ts';

describe('an answer is used again', () => {
  const actions = ['guest.see', 'ct.show', 'ct.stop'].map((action) => ({ action, risk: 'read' as const }));
  const aboutStops = parse('resource.protected', 'principal, action == Action::"ct.stop", resource');
  const first = {
    person: { id: 'al', roles: ['viewer'] },
    action: 'guest.see',
    resource: guest(),
    context: { channel: 'a' },
  };

  test.each<[string, object, object, boolean]>([
    ['for another guest', {}, { resource: guest({ vmid: 104 }) }, true],
    ['for an equal person', {}, { person: { ...first.person } }, true],
    ['not for another person', {}, { person: { ...first.person, id: 'ben' } }, false],
    ['not for other roles', {}, { person: { ...first.person, roles: [] } }, false],
    ['not for a schedule of that name', {}, { person: { ...first.person, schedule: 'al' } }, false],
    ['not for another action', {}, { action: 'ct.show' }, false],
    ['not for another type', {}, { resource: guest({ type: 'Node' }) }, false],
    ['not in another channel', {}, { context: { channel: 'b' } }, false],
    ['not where a policy reads the resource', { action: 'ct.stop' }, {}, false],
  ])('%s', (_, both, second, isUsedAgain) => {
    const cache = new AnswerCache(policiesOf(parse(), aboutStops), actions);
    expect(cache.answer({ ...first, ...both } as unknown as PolicyQuestion, () => false)).toBe(false);
    expect(cache.answer({ ...first, ...both, ...second } as unknown as PolicyQuestion, () => true)).toBe(!isUsedAgain);
  });

  test.each([
    [256, true],
    [257, false],
  ])('after %i different questions: %s', (count, isUsedAgain) => {
    const cache = new AnswerCache([], actions);
    const inChannel = (channel: number) => ({ ...first, context: { channel } }) as unknown as PolicyQuestion;
    for (let channel = 0; channel < count; channel += 1) cache.answer(inChannel(channel), () => true);
    expect(cache.answer(inChannel(0), () => false)).toBe(isUsedAgain);
  });
});
