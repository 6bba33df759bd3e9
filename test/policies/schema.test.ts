import { expect, test } from 'vitest';
import { cedar } from '../../policies/cedar.ts';
import { actionUid, contextFor, entitiesFor, principalUid, resourceUid } from '../../policies/entities.ts';
import { actionGroupsOf, allPolicyActions, buildPolicySchema } from '../../policies/schema.ts';
import type { PolicyResource } from '../../src/core/people/policy.ts';
import { failureNow } from '../support/fakes/failures.ts';
import { ask, asksItself, request, robotoff, tuesday } from '../support/fakes/policy-questions.ts';
import { permit, smallPolicies } from '../support/fakes/small-policies.ts';

const { schema, roles } = smallPolicies({});

const ANY = 'Cluster Node Guest Request Bot';

// biome-ignore format: this is a table
test.each([
  ['read', ANY, 'audit.show can.others file.contents help node.log ssh.who whoami'],
  ['read', 'Cluster', 'cluster.see'],
  ['read', 'Node', 'node.see'],
  ['read', 'Guest', 'guest.see'],
  ['read', 'Request', 'request.see'],
  ['routine', ANY, 'backup.test ct.resize ct.start file.restore file.undo replication.abort replication.disable snapshot.create snapshot.keep ssh.revoke vm.resize vm.start'],
  ['disruptive', ANY, 'ceph.unset ct.create ct.migrate ct.reboot ct.restore ct.shutdown factor.reset guest.clone ha.set person.add person.remove proxy.add service.restart snapshot.delete ssh.extend ssh.grant ssh.sync vm.create vm.migrate vm.reboot vm.restore vm.shutdown'],
  ['destructive', ANY, 'snapshot.rollback vm.destroy'],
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
  ...['read', 'changes', 'routine', 'disruptive', 'destructive', 'control'].map((group) => [group, 'name of a group']),
  ['help', 'both read and routine'],
])('a routine action cannot be called %s', (action, why) => {
  expect(failureNow(() => allPolicyActions([{ action, risk: 'routine' }]))).toMatchObject({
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
])('the schema describes all that Cedar is told about a $type', (resource) => {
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
