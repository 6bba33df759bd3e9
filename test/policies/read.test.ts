import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { authorizer } from '../../policies/authorize.ts';
import { cedar } from '../../policies/cedar.ts';
import { actionUid, contextFor, entitiesFor, principalUid, resourceUid } from '../../policies/entities.ts';
import { PreparsedPolicies } from '../../policies/preparsed.ts';
import { readPolicies, shippedPolicyFiles, sitePolicyFiles } from '../../policies/read.ts';
import { actionGroupsOf, allPolicyActions, buildPolicySchema } from '../../policies/schema.ts';
import { readPreparsedPolicies } from '../../policies/shipped.ts';
import { Failed, plainFailure } from '../../src/core/failure.ts';
import type { PolicyResource } from '../../src/core/people/policy.ts';
import { ask, asksItself, refusal, request, robotoff, site, tuesday } from '../support/fakes/policy-questions.ts';
import { forbid, only, permit, smallPolicies } from '../support/fakes/small-policies.ts';

/** From files to what Cedar keeps: the faults of a policy, the schema, and what is parsed when. */

const { schema, roles, actions } = smallPolicies({});
const named = (id: string, text = permit()) => `@id("${id}") ${text}\n`;
const unknownAction = (id: string) => named(id, permit('', only('ct.fly')));
const impossible = (id: string) => named(id, forbid('when { false }'));

function failureOf(act: () => unknown) {
  try {
    act();
  } catch (error) {
    if (error instanceof Failed) return plainFailure(error.failure);
    throw error;
  }
  return undefined;
}

function faultsOf(files: Record<string, string>): string[] {
  const folder = site(files);
  const paths = Object.keys(files).map((name) => join(folder, name));
  const failure = failureOf(() => readPolicies([], paths, schema));
  expect(failure?.kind).toBe('bad-input');
  return failure?.why.replaceAll(`${folder}/`, '').split('\n') ?? [];
}

describe('reading files', () => {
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
    expect(failureOf(() => sitePolicyFiles(join(folder, 'gone')))).toMatchObject({
      kind: 'bad-input',
      why: expect.stringContaining('gone'),
    });
  });

  test('the shipped policies come parsed, unless a file is missing or changed', () => {
    const files = shippedPolicyFiles('team');
    const policies = readPreparsedPolicies(files) ?? [];
    expect(files.map((file) => basename(file))).toEqual(['common.cedar', 'team.cedar']);
    expect(policies.filter(({ id }) => ['common.own-request', 'team.factor-reset'].includes(id))).toMatchObject([
      { file: files[0], says: expect.stringContaining('yourself'), countedRoles: [], isJsonExact: true },
      { file: files[1], says: undefined, countedRoles: ['admin'], isJsonExact: true },
    ]);
    const folder = site({ changed: named('x') });
    for (const name of ['changed', 'gone'])
      expect(readPreparsedPolicies([...files, join(folder, name)])).toBeUndefined();
  });
});

describe('the schema', () => {
  const ANY = 'Cluster Node Guest Request Bot';

  // biome-ignore format: this is a table
  test.each([
    ['read', ANY, 'audit.show can.others file.contents help node.log ssh.who whoami'],
    ['read', 'Cluster', 'cluster.see'],
    ['read', 'Node', 'node.see'],
    ['read', 'Guest', 'guest.see'],
    ['read', 'Request', 'request.see'],
    ['routine', ANY, 'backup.test file.restore replication.disable snapshot.keep ssh.revoke'],
    ['disruptive', ANY, 'ceph.unset ct.create ct.restore factor.reset ha.set person.add ssh.grant ssh.sync vm.create vm.restore'],
    ['destructive', ANY, 'vm.destroy'],
    ['control', 'Request', 'approve break-glass break-glass.review deny person.prove run.cancel withdraw'],
    ['control', 'Cluster', 'alert.ack alert.snooze alert.test'],
    ['control', 'Bot Cluster', 'readonly.off readonly.on'],
  ])('without any command, a policy may name these actions of risk %s on %s: %s', (risk, on, names) => {
    const found = allPolicyActions([]).filter((action) => action.risk === risk && action.on.join(' ') === on);
    expect(found.map(({ action }) => action)).toEqual(names.split(' '));
  });

  test('a command adds its action for any resource, and does not widen a built-in one', () => {
    const added = { action: 'a.first', risk: 'routine' } as const;
    const all = allPolicyActions([added, added, { action: 'deny', risk: 'control' }]);
    expect(all.filter(({ action }) => ['a.first', 'deny'].includes(action))).toEqual([
      { ...added, on: ANY.split(' ') },
      { action: 'deny', risk: 'control', on: ['Request'] },
    ]);
  });

  test.each([
    ...['read', 'changes', 'routine', 'disruptive', 'destructive', 'control'].map((group) => [
      group,
      'name of a group',
    ]),
    ['help', 'both read and routine'],
  ])('a routine action cannot be called %s', (action, why) => {
    expect(failureOf(() => allPolicyActions([{ action, risk: 'routine' }]))).toMatchObject({
      kind: 'internal',
      why: expect.stringContaining(why),
    });
  });

  test.each([
    ['read', false],
    ['routine', true],
    ['disruptive', true],
    ['destructive', true],
    ['control', false],
  ] as const)('an action of risk %s is among the changes: %s', (risk, isChange) => {
    expect(actionGroupsOf(risk)).toEqual(isChange ? [risk, 'changes'] : [risk]);
    expect(schema['']?.actions[risk]).toEqual(isChange ? { memberOf: [{ id: 'changes' }] } : {});
  });

  const anywhere = buildPolicySchema(
    [...roles.keys()],
    allPolicyActions([]).filter(({ action }) => action === 'help'),
  );

  test.each<PolicyResource>([
    { type: 'Bot' },
    { type: 'Node', cluster: 'ovh', node: 'ovh1' },
    robotoff,
    { ...robotoff, pool: undefined },
    request({ guests: [{ vmid: 1, tags: ['a'] }] }),
  ])('it describes all that Cedar is told about a $type', (resource) => {
    for (const question of [ask('ada', 'help', resource), asksItself('nightly', 'help', resource)]) {
      const answer = cedar().isAuthorized({
        principal: principalUid(question.person),
        action: actionUid('help'),
        resource: resourceUid(resource),
        entities: entitiesFor(question, roles),
        context: contextFor({ ...tuesday, riskCodes: ['a'] }, roles.keys()),
        schema: anywhere,
        policies: { staticPolicies: permit() },
      });
      expect(answer).toMatchObject({ type: 'success', response: { decision: 'allow' } });
    }
  });
});

describe('what Cedar keeps', () => {
  const { policies } = smallPolicies({
    reads: permit('', 'action in Action::"read"'),
    starts: permit('', only('ct.start')),
  });
  const roleNames = [...roles.keys()];

  test('a policy of the site is parsed from its text at the start, and a shipped one at its first question', () => {
    const [reads, starts] = policies.map((policy) => ({ ...policy, isJsonExact: true as const }));
    const broken = { ...reads!, id: 'broken', text: 'not Cedar' };
    const prepare = (more: object) => {
      const json = { ...reads!.json, effect: 'neither' as never };
      return new PreparsedPolicies([reads!, starts!, { ...broken, json, ...more }], roleNames, actions);
    };
    expect(failureOf(() => prepare({ isJsonExact: undefined, json: reads!.json }))).toMatchObject({
      kind: 'bad-input',
      why: expect.stringContaining('broken'),
    });
    const waiting = prepare({});
    expect(() => waiting.forAction('ct.start', 'routine')).not.toThrow();
    expect(() => waiting.forAction('ct.start', 'destructive')).not.toThrow();
    expect(() => waiting.forAction('help', 'read')).toThrow();
    expect(() => prepare({ json: reads!.json }).forAction('help', 'read')).not.toThrow();
  });

  test('actions of one risk share their policies, and each has a schema of its own', () => {
    const preparsed = new PreparsedPolicies(policies, roleNames, actions);
    const [start, script] = ['ct.start', 'script.tidy'].map((action) => preparsed.forAction(action, 'routine'));
    expect(script?.preparsedPolicySetId).toBe(start?.preparsedPolicySetId);
    expect(script?.preparsedSchemaName).not.toBe(start?.preparsedSchemaName);
    expect(preparsed.forAction('ct.start', 'read')).toBe(start);
  });

  test('an answer is kept for the same call and context, but not for ever', () => {
    const uid = { type: 'Bot', id: 'bascule' };
    const call = { principal: uid, action: actionUid('help'), resource: uid, entities: [] };
    const answer = (count: number, preparsedPolicySetId = 'none') =>
      authorizer({ ...call, preparsedPolicySetId })({ count });
    const first = answer(0);
    expect(answer(1)).not.toBe(first);
    expect(answer(0, 'other')).not.toBe(first);
    expect(answer(0)).toBe(first);
    for (let count = 2; count < 2000; count += 1) answer(count);
    expect(answer(0)).not.toBe(first);
  });
});
