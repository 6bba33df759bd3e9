import { join } from 'node:path';
import { expect, test } from 'vitest';
import { describePolicySources } from '../../policies/index.ts';
import { readPolicies, sitePolicyFiles } from '../../policies/read.ts';
import { buildPolicySchema } from '../../policies/schema.ts';
import { failureNow } from '../support/fakes/failures.ts';
import { refusal, site } from '../support/fakes/policy-questions.ts';
import { forbid, only, permit, smallPolicies } from '../support/fakes/small-policies.ts';
import { openTempFolder } from '../support/temp-folder.ts';

const { schema, actions } = smallPolicies({});
const named = (id: string, text = permit()) => `@id("${id}") ${text}\n`;
const unknownAction = (id: string) => named(id, permit('', only('ct.fly')));
const impossible = (id: string) => named(id, forbid('when { false }'));

function faultsOf(files: Record<string, string>): string[] {
  const folder = site(files);
  const paths = Object.keys(files).map((name) => join(folder, name));
  const failure = failureNow(() => readPolicies([], paths, schema));
  expect(failure.kind).toBe('bad-input');
  return failure.why.replaceAll(`${folder}/`, '').split('\n');
}

const twoFaultyFiles = { b: impossible('w') + unknownAction('x'), a: impossible('y') + unknownAction('z') };
// biome-ignore format: this is a table
test.each<[string, Record<string, string>, RegExp[]]>([
    ['no name', { a: `\n${permit()}` }, [/^a:2: a policy needs a name/]],
    ['an empty name', { a: named('') }, [/^a:1: a policy needs a name/]],
    ['a name that is taken', { a: named('x'), b: `\n${named('x')}` }, [/^b:2: @id\("x"\) is taken by a:1$/]],
    ['text that is not Cedar', { a: `\n@id("${'ä'.repeat(30)}")\npermit (principal action,\nresource)\n\n;` }, [/^a:3: unexpected token `action`; expected [^;]+$/]],
    ['a template', { a: named('x', 'permit (principal == ?principal, action, resource);') }, [/^a:1: .*template/]],
    ['a misspelt attribute', { a: named('x', permit('when {\ncontext.chanel == "" }', only('ct.destroy'))) }, [/^a:2: [^;]*`chanel`[^;]*; did you mean `channel`\?$/]],
    ['a policy that never applies', { a: impossible('x') }, [/^a:1: .*impossible/]],
    ['warnings and errors in two files', twoFaultyFiles, [/^a:1: .*impossible/, /^a:2: .*ct\.fly/, /^b:1: .*impossible/, /^b:2: .*ct\.fly/]],
  ])('the faults of %s', (_, files, faults) => {
    expect(faultsOf(files)).toEqual(faults.map((fault) => expect.stringMatching(fault)));
  });

test.each([
  [8, []],
  [9, ['and 1 more']],
  [11, ['and 3 more']],
])('of %i faults, eight are shown', (count, rest) => {
  const faults = faultsOf({ a: `${permit()}\n`.repeat(count) });
  expect(faults[7]).toMatch(/^a:8: /);
  expect(faults.slice(8)).toEqual(rest);
});

test('a policy has its place, its words unless they are empty, and the roles that it counts', () => {
  const text = named('x', `@says("No.") ${forbid('unless { context.approvals.sre > 0 }')}`);
  const file = join(site({ a: text + named('y', `@says("") ${permit()}`) }), 'a');
  expect(readPolicies([], [file], schema)).toMatchObject([
    { id: 'x', file, line: 1, says: 'No.', countedRoles: ['sre'] },
    { id: 'y', file, line: 2, says: undefined, countedRoles: [] },
  ]);
});

test('a file is checked once, and again as a file of the site or for other actions', () => {
  const files = [join(site({ a: impossible('x') + named('y', permit('', only('help'))) }), 'a')];
  expect(readPolicies(files, [], schema)).toBe(readPolicies(files, [], schema));
  expect(refusal(() => readPolicies([], files, schema))).toContain('impossible');
  expect(refusal(() => readPolicies(files, [], buildPolicySchema(['viewer'], actions.slice(1))))).toContain('help');
});

test('a schema that Cedar cannot read is a fault too', () => {
  const files = [join(site({ a: named('x') }), 'a')];
  expect(refusal(() => readPolicies([], files, buildPolicySchema([], actions)))).toMatch(/\w/);
});

test('of a folder only the policy files count, and one that is missing is named', () => {
  const folder = site({ 'b.cedar': '', 'a.cedar': '', 'a.cedar.old': '', '.cedarignore': '' });
  expect(sitePolicyFiles(folder)).toEqual([join(folder, 'a.cedar'), join(folder, 'b.cedar')]);
  expect(failureNow(() => sitePolicyFiles(join(folder, 'gone')))).toMatchObject({
    kind: 'bad-input',
    why: expect.stringContaining('gone'),
  });
});

test.each([
  ['prod.cedar.txt', ['warning']],
  ['PROD.CEDAR', ['warning']],
  ['README.md', ['ok']],
  ['tests.yaml', ['ok']],
  ['.gitignore', []],
])('the file %s among a site’s policies is skipped, with the findings %j', (name, states) => {
  const { folder: siteDir, put } = openTempFolder();
  put(name, '');
  const { sources, skipped } = describePolicySources({ preset: 'team', roles: {}, actions: [], siteDir });
  expect(sources).toContain(`0 rules from ${siteDir}`);
  expect(skipped).toMatchObject(states.map((state) => ({ state, says: expect.stringContaining(name) })));
});

const alternatives = (count: number) => Array.from({ length: count }, (_, n) => `context.weekday != ${n}`).join(' || ');
const TOO_DEEP = /^a:1: the policy exceeds the limit of 100 levels of brackets, or 300 conditions in a row/;

test.each([
  ['a file of more than 1 MiB', `${'// filler\n'.repeat(110_000)}`, /^a is larger than the limit of 1 MiB$/],
  ['a file in UTF-16', [...named('x')].join('\0'), /^a is not UTF-8: save it as UTF-8/],
  ['101 levels of brackets', named('x', permit(`when { ${'('.repeat(100)}true${')'.repeat(100)} }`)), TOO_DEEP],
  ['305 alternatives', named('x', permit(`when { ${alternatives(305)} }`)), TOO_DEEP],
])('%s is refused with its cause', (_, a, fault) => {
  expect(faultsOf({ a })).toEqual([expect.stringMatching(fault)]);
});
