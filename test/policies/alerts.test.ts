import { describe, expect, test } from 'vitest';
import { commands } from '../../handlers/index.ts';
import type { PolicyResource } from '../../src/core/people/policy.ts';
import { ask, judge } from '../support/fakes/policy-questions.ts';

/** Who may do what about incidents, what the config says of alerts, and what is refused. */

const here: PolicyResource = { type: 'Cluster', cluster: 'ovh' };

describe.each(['team', 'strict', 'solo'] as const)('preset %s', (preset) => {
  const judged = judge({ preset, actions: commands.map(({ action, risk }) => ({ action, risk })) });
  const may = (roles: string[], action: string, more = {}) =>
    judged.decide({ ...ask('somebody', action, here, more), person: { id: 'somebody', roles } }).answer;

  test('operators and up acknowledge, snooze and test with one click; viewers only look', () => {
    for (const action of ['alert.ack', 'alert.snooze', 'alert.test']) {
      expect([may([], action), may(['viewer'], action), may(['operator'], action), may(['admin'], action)]).toEqual([
        'denied',
        'denied',
        'allowed',
        'allowed',
      ]);
      expect(may(['operator'], action, { readonly: true })).toBe('allowed');
    }
    expect(may(['viewer'], 'alert.list')).toBe('allowed');
    expect(may([], 'alert.list')).toBe('denied');
  });

  test('a silence is confirmed by who asks', () => {
    for (const action of ['alert.silence', 'alert.unsilence']) {
      expect(may(['viewer'], action, { confirmed: true })).toBe('denied');
      expect(may(['operator'], action)).toBe('needs');
      expect(may(['operator'], action, { confirmed: true })).toBe('allowed');
    }
  });
});
