import { fail } from '../src/core/failure.ts';

/** The roles of the config by name. `includes` lists the roles that a holder also has. */
export type RoleConfig = Readonly<Record<string, { readonly includes?: readonly string[] }>>;

/** These roles always exist, and each includes the one before it. */
const BUILT_IN_ROLES: RoleConfig = {
  viewer: {},
  operator: { includes: ['viewer'] },
  admin: { includes: ['operator'] },
};

/**
 * Lists for every role all roles that it includes, itself first. The three built-in roles are added, and what a config says about
 * them only adds: an admin is always an operator, an operator always a viewer.
 * Throws Failed bad-input when a role includes one that does not exist. A circle makes its roles equal.
 */
export function expandRoles(config: RoleConfig): ReadonlyMap<string, readonly string[]> {
  const directIncludes = new Map<string, Set<string>>();
  for (const [role, { includes }] of [...Object.entries(BUILT_IN_ROLES), ...Object.entries(config)]) {
    directIncludes.set(role, new Set([...(directIncludes.get(role) ?? []), ...(includes ?? [])]));
  }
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
