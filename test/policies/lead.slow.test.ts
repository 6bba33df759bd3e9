import { expect, test } from 'vitest';
import { commands } from '../../handlers/index.ts';
import { ask, judge, robotoff, site, votesOf } from '../support/fakes/policy-questions.ts';
import { answer, answersByRole, ONE, TYPED, TYPED_ALONE } from './preset-answers.ts';

const ADMIN = '0 of 1 approval from admin';
const OVERWRITES = { riskCodes: ['overwrites'] };
const OF_OTHERS = { riskCodes: ['others-access'] };
const CONFIRMED_BY_TYPING = { confirmed: true, typed: true };

test.each([
  ['ct.list', 'allowed', 'allowed', 'allowed'],
  ['ct.start', 'denied', 'confirmation', 'confirmation'],
  ['ct.create', 'denied', ADMIN, 'confirmation'],
  ['ct.restore', 'denied', ADMIN, 'confirmation'],
  ['ssh.grant', 'denied', ADMIN, 'confirmation'],
  ['service.restart', 'denied', ADMIN, TYPED],
  ['ct.destroy', 'denied', 'denied', TYPED],
])('%s is denied without a role; a viewer gets %s, an operator %s, an admin %s', (action, ...answers) => {
  expect(answersByRole('lead', action)).toEqual(['denied', ...answers]);
});

test.each<[string, string, object, string]>([
  ['olga', 'ct.restore', { ...CONFIRMED_BY_TYPING, ...votesOf(2) }, ADMIN],
  ['olga', 'file.restore', OVERWRITES, ADMIN],
  ['ada', 'file.restore', OVERWRITES, TYPED],
  ['olga', 'ha.set', { keepsLostChanges: true, confirmed: true }, 'allowed'],
  ['ada', 'ssh.revoke', { ...OF_OTHERS, ...CONFIRMED_BY_TYPING }, ONE],
  ['ada', 'ssh.revoke', { ...OF_OTHERS, ...TYPED_ALONE }, 'allowed'],
  ['olga', 'ssh.revoke', { ...OF_OTHERS, revokesNonOperator: true }, TYPED],
  ['ada', 'person.remove', CONFIRMED_BY_TYPING, ONE],
  ['ada', 'person.remove', TYPED_ALONE, 'allowed'],
  ['olga', 'person.remove', votesOf(1), 'allowed'],
  ['ada', 'ssh.sync', { riskCodes: ['only-removals'], ...CONFIRMED_BY_TYPING }, ONE],
  ['ada', 'factor.reset', CONFIRMED_BY_TYPING, '0 of 2 approvals from admin'],
  ['ada', 'ct.destroy', CONFIRMED_BY_TYPING, 'allowed'],
])('with the preset lead, %s asks for %s with %j: %s', (who, action, given, expected) => {
  expect(answer('lead', who, action, given)).toBe(expected);
});

test('an operator gains nothing over team, and a requester is treated as there', () => {
  const [lead, team] = (['lead', 'team'] as const).map((preset) => judge({ preset, actions: commands }));
  const findings = [{}, OVERWRITES, OF_OTHERS, { riskCodes: ['only-removals'] }, { effects: ['adds-size'] }];
  const votes = [{ confirmed: true }, { ...CONFIRMED_BY_TYPING, keepsLostChanges: true }, votesOf(1)];
  const changes = new Map(commands.filter((command) => 'plan' in command).map(({ action, risk }) => [action, risk]));
  for (const [action, risk] of changes)
    for (const given of findings.flatMap((found) => votes.map((vote) => ({ ...found, ...vote, risk })))) {
      const ofOperator = ask('olga', action, robotoff, given);
      const ofRequester = { ...ofOperator, person: { id: 'rita', roles: ['requester'] } };
      const about = `${action} with ${JSON.stringify(given)}`;
      expect(lead!.allows(ofOperator) && !team!.allows(ofOperator), about).toBe(false);
      expect(lead!.allows(ofRequester), about).toBe(team!.allows(ofRequester));
    }
});

test('somebody whom a site lets destroy needs an admin', () => {
  const rule = '@id("site.destroy") permit (principal in Role::"operator", action == Action::"ct.destroy", resource);';
  const lead = judge({ preset: 'lead', siteDir: site({ 'site.cedar': rule }) });
  expect(lead.decide(ask('olga', 'ct.destroy', robotoff, { ...CONFIRMED_BY_TYPING, ...votesOf(1) })).needs).toEqual([
    { kind: 'approvals', role: 'admin', have: 0, need: 1 },
  ]);
});
