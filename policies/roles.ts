import { fail } from '../src/core/failure.ts';
import { type RoleConfig, roleTable } from '../src/core/people/roles.ts';

/**
 * Lists for every role all roles that it includes, itself first. The built-in roles are added.
 * Throws Failed bad-input when a role includes one that does not exist. A circle makes its roles equal.
 */
export function expandRoles(config: RoleConfig): ReadonlyMap<string, readonly string[]> {
  const table = Object.entries(roleTable({ roles: config }));
  const directIncludes = new Map(table.map(([role, { includes }]) => [role, new Set(includes)]));
  for (const [role, includes] of directIncludes) {
    const unknown = [...includes].find((name) => !directIncludes.has(name));
    if (unknown !== undefined) {
      fail('bad-input', {
        what: 'the policies were not loaded',
        why: `role ${role} includes ${unknown}, which is not a role`,
        next: `name one of: ${[...directIncludes.keys()].join(', ')}`,
      });
    }
  }
  return new Map([...directIncludes.keys()].map((role) => [role, reachableRoles(role, directIncludes)]));
}

function reachableRoles(role: string, directIncludes: ReadonlyMap<string, ReadonlySet<string>>): readonly string[] {
  const found = new Set([role]);
  for (const name of found) {
    for (const included of directIncludes.get(name) ?? []) found.add(included);
  }
  return [...found];
}
