import { expect, test } from 'vitest';
import { judge, refusal, site } from '../support/fakes/policy-questions.ts';

const sre = { sre: {} };

/** Loads one site file and says how it was refused, without the folder's random name. */
function refused(text: string, roles: Parameters<typeof judge>[0] = { roles: sre }): string {
  return refusal(() => judge({ ...roles, siteDir: site({ 'rules.cedar': text }) })).replaceAll(/\S*\/rules/g, 'rules');
}

test('loading refuses an unknown action, also that of a removed script, with what was meant', () => {
  const why = refused(
    '// A typo.\n@id("a")\nforbid (\n  principal,\n  action == Action::"ct.detsroy",\n  resource\n);',
  );
  expect(why).toContain('rules.cedar:5: ');
  expect(why).toContain('unrecognized action `Action::"ct.detsroy"`');
  expect(why).toContain('did you mean');
  expect(refused('@id("a") forbid (principal, action == Action::"script.gone", resource);')).toContain('script.gone');
});

test('loading refuses a role that is not configured, as a principal and among the approvals', () => {
  expect(refused('@id("a") permit (principal in Role::"ser", action in Action::"read", resource);')).toContain(
    'valid entity eids',
  );
  const why = refused(
    '@id("a")\nforbid (principal, action in Action::"destructive", resource)\nunless { context.approvals.ser >= 2 };',
  );
  expect(why).toContain('rules.cedar:3: ');
  expect(why).toContain('did you mean `sre`');
});

test('loading refuses an attribute that the resource may not have', () => {
  const why = refused(
    '@id("a") forbid (principal, action in Action::"destructive", resource) when { resource.tags.contains("prod") };',
  );
  expect(why).toMatch(/^rules\.cedar:1: .*attribute `tags`.* not found/);
});

test('loading refuses text that is not Cedar, with the line counted past umlauts', () => {
  const why = refused('// Größenänderung für alle: ÄÖÜ\n@id("ä")\n// ÄÖÜ\nforbid (principal, action\nresource);');
  expect(why).toContain('rules.cedar:5: unexpected token `resource`');
  expect(refused('@id("a") permit (principal, action, resource) when { "')).toContain('rules.cedar:1: ');
});

test('loading refuses a policy without a name, and a name used twice or taken by a shipped one', () => {
  expect(refused('\n\nforbid (principal, action, resource);')).toBe(
    'rules.cedar:3: a policy needs a name: write @id("…") above it',
  );
  const twice = '@id("a") forbid (principal, action in Action::"read", resource) when { context.readonly };\n';
  expect(refused(twice + twice)).toMatch(/rules\.cedar:2: @id\("a"\) is taken by .*rules\.cedar:1/);
  expect(refused(twice.replace('"a"', '"common.own-request"'))).toMatch(/is taken by .*common\.cedar:\d+/);
});

test('loading refuses a policy that can never apply, since it would protect nothing', () => {
  expect(refused('@id("a") forbid (principal, action == Action::"guest.see", resource is Request);')).toContain(
    'rules.cedar:1: ',
  );
});

test('loading refuses a template, and a rule about the roles of a requester, which no question carries', () => {
  expect(refused('@id("a") permit (principal == ?principal, action, resource);')).toContain('template');
  expect(
    refused(
      '@id("a") forbid (principal, action == Action::"approve", resource) when { resource.requester in Role::"sre" };',
    ),
  ).toContain('rules.cedar:1: ');
});

test('every fault of every file is named at once', () => {
  const folder = site({
    'a.cedar': '@id("a") permit (nonsense);',
    'b.cedar': '@id("b") permit (principal, action == Action::"x", resource);',
  });
  const why = refusal(() => judge({ siteDir: folder }));
  expect(why).toMatch(/a\.cedar:1: .*\n.*b\.cedar:1: /);
});

test('loading refuses a folder that is not there, and a role that includes none', () => {
  expect(refusal(() => judge({ siteDir: '/nowhere/policies' }))).toBe('/nowhere/policies does not exist');
  expect(refusal(() => judge({ roles: { sre: { includes: ['opreator'] } } }))).toBe(
    'role sre includes opreator, which is not a role',
  );
});

test('loading refuses two commands that disagree about the risk of one action', () => {
  const actions = [
    { action: 'ct.x', risk: 'routine' },
    { action: 'ct.x', risk: 'read' },
  ] as const;
  expect(refusal(() => judge({ actions }))).toBe('action ct.x cannot be used: it is called both routine and read');
  expect(refusal(() => judge({ actions: [{ action: 'approve', risk: 'read' }] }))).toContain('action approve');
});
