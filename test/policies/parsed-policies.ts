import { cedar } from '../../policies/cedar.ts';
import type { Policy } from '../../policies/read.ts';
import type { PolicyResource } from '../../src/core/people/policy.ts';

export function parse(condition = 'true', head = 'principal, action, resource') {
  const parsed = cedar().policyToJson(`forbid (${head}) when { ${condition} };`);
  if (parsed.type === 'failure') throw new Error(parsed.errors[0]?.message);
  return parsed.json;
}
export const on = (resource: string) => parse('true', `principal, action, ${resource}`);
export const policiesOf = (...all: Policy['json'][]) => all.map((json) => ({ json }) as Policy);

export const guest = (more: object = {}) =>
  ({
    type: 'Guest',
    cluster: 'off',
    node: 'ovh1',
    vmid: 103,
    name: '',
    tags: [],
    protected: false,
    ...more,
  }) as PolicyResource;
