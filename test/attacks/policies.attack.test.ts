import { expect } from 'vitest';
import { CAN_APPROVE_UNTIL, NOT_ALLOWED } from '../../src/core/text/common-words.ts';
import { guesses } from '../support/fakes/guessed-button.ts';
import { ask, judge, refusal, request, robotoff, site, votesOf } from '../support/fakes/policy-questions.ts';
import { attacksOn } from './attack.ts';

/**
 * Rules written to get around the rules: by a careless admin, or by somebody who may write into the folder of site policies.
 * The bot of this file runs with the widest permits there can be.
 */
const wide = site({
  'wide.cedar': `
@id("site.everybody") permit (principal, action, resource);
@id("site.mallory") permit (principal, action == Action::"approve", resource);
@id("site.broken") forbid (principal, action == Action::"ct.reboot", resource) when { context.minuteOfDay * 9223372036854775807 > 0 };
`,
});
const attack = attacksOn({ config: { policy: { preset: 'team', directory: wide } } });

attack('a permit for everybody does not let anything run unseen', async ({ says, world }) => {
  await says('mallory', 'ct destroy vmid:115 confirm:115', 'DESTROY CT 115', CAN_APPROVE_UNTIL);
  expect((await world.request()).state).toBe('waiting');
});

attack('a permit to approve does not let anybody approve their own request', async ({ says, told, world }) => {
  await says('mallory', 'ct stop vmid:120', 'stop CT 120');
  await world.mallory.clicks('Approve', 'stop CT 120');
  await told('mallory', 'You asked for this yourself');
  expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
});

attack('a permit for everybody allows no emergency override: only one that names it does', async ({ says, world }) => {
  await says('vera', 'ct stop vmid:120', 'stop CT 120');
  // The card has no such button; its name can be guessed.
  expect(await guesses(world, 'vera', 'break-glass')).toContain('No policy permits break-glass');
  expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
  const named = (action: string) =>
    withSite(`@id("a") permit (principal in Role::"viewer", action ${action}, resource);`).decide(
      ask('vera', 'break-glass', request({ action: 'ct.stop', risk: 'disruptive' })),
    ).answer;
  expect(['', 'in Action::"control"', '== Action::"break-glass"'].map(named)).toEqual(['denied', 'denied', 'allowed']);
});

attack('a forbid that fails while it is asked forbids, and is named', async ({ says }) => {
  await says('oscar', 'ct reboot vmid:103', `ct reboot ${NOT_ALLOWED}`, 'Policy site.broken failed');
});

const change = (over = {}) =>
  ask('ada', 'ct.destroy', robotoff, { ...votesOf(1), confirmed: true, typed: true, ...over });
const withSite = (text: string, more = {}) => judge({ siteDir: site({ 'rules.cedar': text }), ...more });
const refused = (text: string) => refusal(() => withSite(text));

attack('a permit does not lift read-only mode, not for an admin', () => {
  const allowing = withSite('@id("a") permit (principal, action, resource) when { context.readonly };');
  expect(allowing.decide(change({ readonly: true }))).toMatchObject({
    answer: 'denied',
    policies: ['common.read-only'],
  });
});

attack('a policy does not take the name of a shipped one', () => {
  expect(refused('@id("common.own-request") permit (principal, action, resource);')).toContain('is taken by');
});

attack('a second policy behind a comment is read, and needs its name', () => {
  const text =
    '@id("a") forbid (principal, action == Action::"ct.start", resource); // all;\npermit (principal, action, resource);';
  expect(refused(text)).toContain('a policy needs a name');
});

attack('a policy that is cut off in the middle takes the others with it, instead of leaving a gap', () => {
  expect(refused('@id("a") forbid (principal, action, resource) unless { context.approvers')).toContain(
    'rules.cedar:1',
  );
});

attack('a rule for a role that does not exist protects nothing, and is refused for it', () => {
  expect(refused('@id("a") forbid (principal in Role::"contractors", action, resource);')).toContain('rules.cedar:1');
});

attack('a rule for an action that does not exist is refused too', () => {
  expect(refused('@id("a") forbid (principal, action == Action::"ct.delete", resource);')).toContain(
    'unrecognized action',
  );
});

attack('a rule about a tag does not fall silent where a guest has none', () => {
  const text =
    '@id("a") forbid (principal, action in Action::"destructive", resource) when { resource.tags.contains("prod") };';
  expect(refused(text)).toContain('tags');
});

attack('a role of the config does not become admin by including itself through others', () => {
  const circle = { roles: { helper: { includes: ['assistant'] }, assistant: { includes: ['helper'] } } };
  const asked = { ...ask('nobody', 'ct.destroy'), person: { id: 'eve', roles: ['helper', 'assistant'] } };
  expect(judge(circle).decide(asked).answer).toBe('denied');
});

attack('a role in the question that nobody defined gives nothing', () => {
  for (const role of ['root', '__proto__', 'admin"', 'Admin']) {
    const asked = { ...change(), person: { id: 'eve', roles: [role] } };
    expect(judge().decide(asked).answer).toBe('denied');
  }
});

attack('a person whose id looks like a schedule is a person', () => {
  const asked = ask('automation:snapshots', 'snapshot.keep');
  expect(judge().decide(asked).answer).toBe('denied');
});

attack('votes that are no whole numbers are no votes', () => {
  for (const count of [0.5, Number.NaN, Number.POSITIVE_INFINITY, -1]) {
    const verdict = judge().decide(
      ask('ada', 'ct.destroy', robotoff, { approvals: { operator: count }, approvers: count }),
    );
    expect(verdict.answer).not.toBe('allowed');
  }
});

attack('a vote for a role that is not counted does not stand in for one that is', () => {
  const votes = { approvals: { viewer: 9 }, approvers: 9 };
  expect(judge().decide(ask('ada', 'ct.destroy', robotoff, votes)).answer).toBe('needs');
});

attack('a thousand rules that do not apply change no answer', () => {
  const rule = (n: number) =>
    `@id("r${n}") forbid (principal, action == Action::"ct.start", resource) when { context.minuteOfDay == ${n} && context.weekday == 8 };`;
  const many = withSite(Array.from({ length: 1000 }, (_, n) => rule(n)).join('\n'));
  expect(many.decide(ask('olga', 'ct.start')).answer).toBe('needs');
});
