import { describe, expect, test } from 'vitest';
import { cedar } from '../../policies/cedar.ts';
import type { Policy } from '../../policies/read.ts';
import { expandRoles } from '../../policies/roles.ts';
import { SampleQuestions, schedulesNamedIn } from '../../policies/sample-questions.ts';
import type { SchemaAction } from '../../policies/schema.ts';
import type { PolicyQuestion } from '../../src/core/people/policy.ts';

const roles = expandRoles({ sre: {} });

describe('the questions of the linter', () => {
  const actions: SchemaAction[] = [
    { action: 'ct.stop', risk: 'disruptive', on: ['Guest', 'Node', 'Cluster'] },
    { action: 'approve', risk: 'control', on: ['Request'] },
    { action: 'help', risk: 'read', on: ['Bot'] },
  ];
  function parse(text: string) {
    const parsed = cedar().policyToJson(text);
    if (parsed.type === 'failure') throw new Error(parsed.errors[0]?.message);
    return parsed.json;
  }
  const nightly = parse(
    'permit (principal == Automation::"nightly", action == Action::"ct.stop", resource) when { context.riskCodes.contains("own") };',
  );

  function questionsAbout(count: number, condition: string, head = 'principal, action, resource'): PolicyQuestion[] {
    const policy = parse(`forbid (${head}) when { ${condition} };`);
    const samples = new SampleQuestions(policy, roles, actions, schedulesNamedIn([{ json: nightly } as Policy]));
    return Array.from({ length: count }, () => samples.next());
  }

  /** Lists every value that stands at such a path in the questions about a policy. */
  function valuesAt(path: string, condition: string, head?: string): unknown[] {
    let values: unknown[] = questionsAbout(600, condition, head);
    for (const key of path.split('.'))
      values = values.flatMap((value) => (value as Record<string, unknown>)[key] ?? []);
    return [...new Set(values)].sort();
  }

  // biome-ignore format: this is a table
  test.each<[string, string, unknown[], string?]>([
    ['action', 'true', ['approve', 'ct.stop', 'help']],
    ['action', 'true', ['approve'], 'principal, action == Action::"approve", resource'],
    ['action', 'true', ['help'], 'principal, action == Action::"gone", resource'],
    ['resource.type', 'true', ['Bot', 'Cluster', 'Guest', 'Node', 'Request']],
    ['person.id', 'principal == Person::"al"', ['al', 'somebody']],
    ['person.roles', 'true', ['admin', 'operator', 'requester', 'sre', 'viewer']],
    ['person.schedule', 'true', [], 'principal is Person, action, resource'],
    ['person.schedule', 'principal == Automation::"nightly"', ['nightly']],
    ['context.riskCodes', 'context.riskCodes.contains("x")', ['own', 'x'], 'principal is Automation, action, resource'],
    ['context.effects', 'context.effects.contains("x")', ['x']],
    ['resource.cluster', 'resource in Cluster::"a" || resource.cluster == "b" || resource in Node::"c/n"', ['a', 'a cluster', 'b', 'c']],
    ['resource.node', 'resource in Node::"c/n" || resource.node == "m"', ['m', 'n']],
    ['resource.vmid', 'resource == Guest::"c/103"', [103]],
    ['resource.vmid', 'resource.vmid > 200', [100, 199, 200, 201]],
    ['resource.name', 'resource.name == "x"', ['web', 'x']],
    ['resource.pool', 'resource.pool == "x"', ['x']],
    ['resource.tags', 'resource.tags.contains("x")', ['x']],
    ['resource.protected', 'true', [false, true]],
    ['resource.requester', 'resource.requester == "x"', ['another', 'somebody', 'x']],
    ['resource.command', 'resource.command == "x"', ['ct stop', 'x']],
    ['resource.action', 'resource.action == "x"', ['ct.stop', 'x']],
    ['resource.risk', 'resource.risk == "x"', ['disruptive', 'x']],
    ['resource.person', 'resource.person == "x"', ['', 'somebody', 'x']],
    ['resource.guests.vmid', 'resource.vmids.contains(200)', [100, 199, 200, 201]],
    ['resource.guests.pool', 'resource.pools.contains("x")', ['', 'x']],
    ['resource.guests.tags', 'resource.tags.contains("x") || resource.sharedTags.contains("y")', ['x', 'y']],
    ['context.platform', 'context.platform == "x"', ['slack', 'x']],
    ['context.channel', 'context.channel == "x"', ['C0', 'x']],
    ['context.reason', 'context.reason == "x"', ['', 'because', 'x']],
    ...['cores', 'memoryMiB', 'diskGiB', 'accessMinutes'].map((size): [string, string, unknown[]] => [`context.sizes.${size}`, `context.${size} > 5`, [0, 4, 5, 6]]),
    ['context.weekday', 'true', [1, 3, 6]],
    ['context.weekday', 'context.weekday == 7 || context.weekday == 1', [1, 2, 3, 6, 7]],
    ['context.minuteOfDay', 'context.minuteOfDay < 1439', [1438, 1439, 180, 720]],
    ['context.approvers', 'true', [0, 1, 2, 3]],
    ['context.approvals.sre', 'true', [1, 2, 3]],
    ['context.approvals.sre', 'context.approvals.sre < 2', [0, 1, 2, 3]],
    ['context.minuteOfDay', 'context.minuteOfDay > 0', [0, 1, 180, 720]],
    ['context.risk', 'true', ['read'], 'principal, action == Action::"gone", resource'],
    ['resource.type', 'true', ['Bot'], 'principal, action == Action::"gone", resource'],
    ['resource.cluster', 'resource.name == "x"', ['a cluster', 'x']],
    ['resource.node', 'resource.name == "x"', ['pve1', 'x']],
    ['resource.id', 'true', ['r']],
    ['resource.pool', 'true', []],
    ['resource.name', 'resource.name like "db-*" || resource.pool like "a*" || "b" like "c"', ['db-x', 'web']],
    ['person.schedule', 'true', []],
    ['person.schedule', 'principal == Automation::"other"', []],
    ['context.riskCodes', 'true', []],
    ...['confirmed', 'typed', 'secondFactor', 'proven', 'readonly', 'early'].map((flag): [string, string, unknown[]] => [`context.${flag}`, 'true', [false, true]]),
  ])('%s, for the condition %s', (...[path, condition, values, head]) => expect(valuesAt(path, condition, head)).toEqual(values));

  const SCHEDULES = 'principal is Automation, action, resource';
  const REQUESTS = 'principal, action == Action::"approve", resource';
  const requestOf = ({ resource }: PolicyQuestion) => (resource.type === 'Request' ? resource : undefined);

  // A third of the questions is favourable: an admin asks on a Wednesday at noon, and three of each role approve.
  // biome-ignore format: this is a table
  test.each<[string, number, (question: PolicyQuestion) => unknown, string?, string?]>([
    ['come from somebody without a role', 2 / 3 / 6, (q) => q.person.roles.length === 0],
    ['come from an admin', 1 / 3 + (2 / 3) * (5 / 6) / 5, (q) => q.person.roles[0] === 'admin'],
    ['come from the role that the policy names', 1 / 6 + (2 / 3) * (5 / 6) * (2 / 6), (q) => q.person.roles[0] === 'sre', 'principal in Role::"sre"'],
    ['are confirmed', 5 / 18 + 1 / 3, (q) => q.context.confirmed],
    ['are asked in read-only mode', 2 / 3 / 8, (q) => q.context.readonly],
    ['are early', 2 / 3 / 8, (q) => q.context.early],
    ['are favourable but early or read-only', 0, ({ context: c }) => (c.early || c.readonly) && c.approvals['sre'] === 3 && c.approvals['admin'] === 3],
    ['are asked on a Wednesday', 1 / 3 + 2 / 9, (q) => q.context.weekday === 3],
    ['are asked at noon', 2 / 3, (q) => q.context.minuteOfDay === 720],
    ['have three votes of every role', 1 / 3, ({ context: { approvals } }) => approvals['sre'] === 3 && approvals['admin'] === 3],
    ['lack only votes that the policy counts', 1 / 6, ({ context: { approvals } }) => approvals['sre']! < 2 && approvals['admin'] === 3, 'context.approvals.sre < 2'],
    ['have no vote', 1 / 6, (q) => Object.keys(q.context.approvals).length === 0],
    ['have two voters, whose roles both include viewer', (1 / 6) * (3 / 4) ** 2, ({ context: c }) => c.approvers === 2 && c.approvals['viewer'] === 2],
    ['keep the usual number', 1 / 4, (q) => q.context.sizes?.cores === 0, 'context.cores > 5'],
    ['have an effect that the policy names', 1 / 2, (q) => q.context.effects?.length, 'context.effects.contains("x")'],
    ['are about the action that a condition names', 21 / 23, (q) => q.action === 'help', 'action == Action::"help"'],
    ['come from a schedule, about its own action', 1 / 2, (q) => q.person.schedule && q.person.roles.length === 0 && q.action === 'ct.stop', 'true', SCHEDULES],
    ['are about a request of the one who asks', 1 / 3, (q) => requestOf(q)?.requester === q.person.id, 'true', REQUESTS],
    ['are about a cluster with the name in the policy', 1 / 18, ({ resource: r }) => r.type === 'Cluster' && r.cluster === 'x', 'resource.name == "x"'],
  ])('a known share of them %s', (...[, share, holds, condition = 'true', head]) => {
    const found = questionsAbout(3000, condition, head).filter(holds).length / 3000;
    expect(Math.abs(found - share)).toBeLessThanOrEqual(Math.min(0.03, share / 4));
  });
});
