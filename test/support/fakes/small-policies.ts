import { cedar } from '../../../policies/cedar.ts';
import { countedRoles } from '../../../policies/inspect.ts';
import type { LoadedPolicies, Policy } from '../../../policies/read.ts';
import { expandRoles } from '../../../policies/roles.ts';
import { buildPolicySchema, type SchemaAction } from '../../../policies/schema.ts';

/** A few policies about a few actions, without the shipped ones, so that a test shows all that decides its answer. */

const roles = expandRoles({ sre: {} });
const actions: readonly SchemaAction[] = [
  { action: 'help', risk: 'read', on: ['Bot'] },
  { action: 'whoami', risk: 'read', on: ['Bot'] },
  { action: 'cluster.see', risk: 'read', on: ['Cluster'] },
  { action: 'ct.start', risk: 'routine', on: ['Guest', 'Bot'] },
  { action: 'script.tidy', risk: 'routine', on: ['Guest'] },
  { action: 'ct.destroy', risk: 'destructive', on: ['Guest'] },
  { action: 'approve', risk: 'control', on: ['Request'] },
  { action: 'break-glass', risk: 'control', on: ['Request'] },
];

/** Loads policies by their ids. Each stands in a file that is called like it, and only `mine` is the site's. */
export function smallPolicies(texts: Readonly<Record<string, string>>): LoadedPolicies {
  const policies = Object.entries(texts).map(([id, text]): Policy => {
    const parsed = cedar().policyToJson(text);
    if (parsed.type === 'failure') throw new Error(parsed.errors[0]?.message);
    const { json } = parsed;
    const says = json.annotations?.['says'] ?? undefined;
    return { id, file: id, line: 1, text, json, says, countedRoles: countedRoles(json) };
  });
  return { policies, roles, actions, schema: buildPolicySchema([...roles.keys()], actions), siteFiles: ['mine'] };
}

export const permit = (rest = '', action = 'action'): string => `permit (principal, ${action}, resource) ${rest};`;
export const forbid = (rest = '', action = 'action'): string => `forbid (principal, ${action}, resource) ${rest};`;
export const only = (action: string): string => `action == Action::"${action}"`;
